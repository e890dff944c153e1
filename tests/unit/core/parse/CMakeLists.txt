fs_test(monitor)
