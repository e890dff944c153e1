fs_test(setup)
