fs_test(plan_empty SUPPORT core/plan_world core/world)
