fs_test(get_bridge)
fs_test(plan_bridge SUPPORT core/plan_world core/world)
fs_test(plan_reclaim SUPPORT core/plan_world core/world)
fs_test(pull_bridge)
