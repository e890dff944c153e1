fs_test(config_steps ONE_THREAD)
