fs_test(guard DOCS SUPPORT core/plan_world core/world)
fs_test(guard_dns SUPPORT core/dns_world core/plan_world core/world)
fs_test(guard_list)
fs_test(guard_matrix)
