fs_test(plan_repair SUPPORT core/plan_world core/wired_world core/world)
fs_test(plan_relieve SUPPORT core/plan_world core/world)
