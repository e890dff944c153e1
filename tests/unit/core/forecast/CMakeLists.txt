fs_test(forecast SUPPORT core/ready_world core/world)
