fs_test(options)
