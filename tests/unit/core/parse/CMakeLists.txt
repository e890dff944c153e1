fs_test(account)
fs_test(monitor)
