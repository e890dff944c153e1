fs_test(estimate SUPPORT core/plan_world core/world USES report)
