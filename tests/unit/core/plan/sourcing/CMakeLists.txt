fs_test(plan_sources SUPPORT core/plan_world core/world)
