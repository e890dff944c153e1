fs_test(plan_empty SUPPORT core/plan_world core/world)
fs_test(plan_unseen SUPPORT core/unseen_world core/plan_world core/world)
fs_test(plan_evacuate SUPPORT core/plan_world core/world)
fs_test(plan_evacuate_died SUPPORT core/plan_world core/world)
