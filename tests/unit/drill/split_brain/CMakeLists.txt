fs_test(split_brain)
