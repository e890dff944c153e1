fs_test(guard_permissions SUPPORT core/plan_world core/world)
fs_test(login_permissions SUPPORT core/ready_world core/world)
fs_test(readiness_expiry SUPPORT core/ready_world core/world)
fs_test(readiness_privileges SUPPORT core/ready_world core/world)
