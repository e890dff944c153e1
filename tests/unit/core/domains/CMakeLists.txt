fs_test(plan_takeover SUPPORT core/wired_world core/world)
