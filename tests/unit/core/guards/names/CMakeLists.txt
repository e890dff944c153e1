fs_test(guard_declarations SUPPORT core/ready_world core/world)
fs_test(readiness_names SUPPORT core/ready_world core/world)
