fs_test(source_header)
