fs_test(marked_streams ONE_THREAD SUPPORT core/large_world)
fs_test(plan_form SUPPORT core/plan_world core/world)
fs_test(run_form GOLDEN ui SUPPORT ui/frame ui/golden ui/world LIBS PkgConfig::UTF8PROC)
fs_test(run_skips)
fs_test(form_screens GOLDEN ui SUPPORT core/dns_world core/plan_world core/world ui/frame ui/golden LIBS
        PkgConfig::UTF8PROC)
fs_test(form_size SLOW_UNDER_ASAN ONE_THREAD SUPPORT core/dns_world core/large_world core/plan_world core/world)
fs_test(marked_form ONE_THREAD)
fs_test(way_lines SUPPORT core/sick_world core/names_world core/world)
