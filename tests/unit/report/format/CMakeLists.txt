fs_test(markdown)
fs_test(plain_out)
fs_test(table)
