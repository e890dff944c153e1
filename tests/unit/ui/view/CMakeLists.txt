fs_test(filter)
