fs_test(test_core_stream_ref LABEL unit SOURCES test_stream_ref.c USES core base)
fs_test(test_core_plan_select LABEL unit SOURCES test_plan_select.c plan_world.c world.c USES core base)
