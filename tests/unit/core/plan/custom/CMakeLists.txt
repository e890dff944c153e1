fs_test(custom_plan SUPPORT core/dns_world core/plan_world core/world USES report ONE_THREAD)
