fs_test(plan_takeover SUPPORT core/wired_world core/world)
fs_test(plan_handover SUPPORT core/wired_world core/world)
