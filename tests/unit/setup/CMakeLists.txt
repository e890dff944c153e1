fs_test(setup)
fs_test(setup_domains)
fs_test(setup_rbac)
fs_test(setup_gate GOLDEN setup SUPPORT ui/golden)
