fs_test(in_flight SUPPORT core/plan_world core/world)
fs_test(readiness_rto SUPPORT core/ready_world core/world)
