fs_test(plan_retire SUPPORT core/plan_world core/world)
fs_test(plan_remove_peer SUPPORT core/plan_world core/world)
