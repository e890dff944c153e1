fs_test(account)
fs_test(jsz)
fs_test(monitor)
fs_test(tail_mirror)
