fs_test(plan_accounts SUPPORT core/plan_world core/world)
