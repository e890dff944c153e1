fs_test(setup)
fs_test(setup_domains)
fs_test(setup_rbac)
