fs_test(plan_command USES cli failover)
fs_test(plan_out GOLDEN plan SUPPORT core/dns_world core/plan_world core/world LIBS
        PkgConfig::CJSON)
fs_test(plan_unprepared GOLDEN plan SUPPORT core/unseen_world core/plan_world core/world USES
        failover)
fs_test(plan_summary SUPPORT core/plan_world core/world)
fs_test(guard_words)
