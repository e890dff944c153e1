fs_test(plan_relocate SUPPORT core/plan_world core/world)
