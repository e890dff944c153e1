fs_test(check_aws_region SUPPORT core/ready_world core/world)
