fs_test(plan_domain_move SUPPORT core/wired_world core/world)
fs_test(plan_takeover SUPPORT core/wired_world core/world)
