fs_test(store ONE_THREAD)
