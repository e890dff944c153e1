fs_test(seq_set)
