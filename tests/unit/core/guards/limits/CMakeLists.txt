fs_test(count_limits SUPPORT core/ready_world core/world)
fs_test(readiness_settings SUPPORT core/ready_world core/world)
