fs_test(test_core_account LABEL unit SOURCES test_account.c USES core base)
fs_test(test_core_model_accounts LABEL unit SOURCES test_model_accounts.c world.c USES core base)
fs_test(test_core_plan_accounts LABEL unit SOURCES test_plan_accounts.c plan_world.c world.c USES core base)
