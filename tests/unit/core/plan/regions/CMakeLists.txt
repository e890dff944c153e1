fs_test(plan_retire SUPPORT core/plan_world core/world)
fs_test(plan_shrink SUPPORT core/plan_world core/world)
