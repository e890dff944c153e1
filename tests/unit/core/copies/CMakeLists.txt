fs_test(check_copies SUPPORT core/ready_world core/world)
fs_test(plan_repair SUPPORT core/plan_world core/wired_world core/world)
