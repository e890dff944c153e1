fs_test(consumer_fit)
fs_test(consumer_set SUPPORT core/plan_world core/world)
fs_test(consumer_text SUPPORT core/ready_world core/world)
fs_test(pull_log)
