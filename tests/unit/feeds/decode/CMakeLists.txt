fs_test(decode FIXTURES)
