fs_test(discovery)
fs_test(discovery_decode)
