fs_test(consumer_pace SUPPORT core/large_world)
