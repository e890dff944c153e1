fs_test(plan_space SUPPORT core/plan_world core/world)
