fs_test(actions_run_choice LABEL unit SOURCES test_run_choice.c USES actions net core base)
