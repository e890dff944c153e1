fs_test(gate ONE_THREAD WRAP rename)
