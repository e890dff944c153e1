fs_test(gate ONE_THREAD WRAP rename store_read_streams)
