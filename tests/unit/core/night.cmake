fs_test(test_core_plan_config_file LABEL unit SOURCES test_plan_config_file.c USES core base)
fs_test(test_core_plan_unseen LABEL unit SOURCES test_plan_unseen.c unseen_world.c plan_world.c world.c USES core base)
fs_test(test_core_guard_remedy LABEL unit SOURCES test_guard_remedy.c USES core base)
