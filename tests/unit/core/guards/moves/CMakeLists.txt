fs_test(guard_versions SUPPORT core/plan_world core/world)
