fs_test(app_login LABEL unit SOURCES test_login.c USES app)
