fs_test(discovery)
fs_test(discovery_decode)
fs_test(discovery_domains)
