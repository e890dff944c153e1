fs_test(check_aws_region SUPPORT core/ready_world core/world)
fs_test(plan_watchers WRAP api_read clock_mono_ns clock_sleep_ns)
fs_test(saved_risks)
