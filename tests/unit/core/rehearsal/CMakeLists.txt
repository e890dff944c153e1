fs_test(rehearsal SUPPORT core/plan_world core/world)
