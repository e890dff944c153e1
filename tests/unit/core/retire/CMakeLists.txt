fs_test(plan_retire SUPPORT core/plan_world core/world)
