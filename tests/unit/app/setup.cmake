fs_test(app_setup LABEL unit SOURCES test_setup.c USES app)
