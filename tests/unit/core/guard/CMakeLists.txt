fs_test(guard DOCS SUPPORT core/guard_docs core/plan_world core/world)
fs_test(guard_dns SUPPORT dns_names core/dns_world core/plan_world core/world)
