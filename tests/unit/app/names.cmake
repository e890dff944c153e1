fs_test(app_plan_command LABEL unit SOURCES test_plan_command.c USES app ui core base)
fs_test(app_run_skips LABEL unit SOURCES test_run_skips.c USES app ui core base)
