fs_test(setup)
fs_test(setup_domains)
