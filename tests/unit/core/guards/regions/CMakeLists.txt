fs_test(readiness_edges SUPPORT core/ready_world core/world)
