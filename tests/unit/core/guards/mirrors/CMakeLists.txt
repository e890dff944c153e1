fs_test(check_copies SUPPORT core/ready_world core/world)
