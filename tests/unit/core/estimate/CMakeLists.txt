fs_test(estimate SUPPORT core/plan_world core/world USES report)
fs_test(estimate_link SUPPORT core/plan_world core/world USES report)
