fs_test(large_screens SLOW_UNDER_ASAN GOLDEN large ONE_THREAD SUPPORT core/large_survey core/large_world ui/colour ui/frame ui/golden LIBS PkgConfig::UTF8PROC
        WRAP session_model session_keeps_record)
fs_test(planning SUPPORT core/sized_world core/world)
fs_test(intended_effects SLOW_UNDER_ASAN ONE_THREAD FIXTURES TIMEOUT 180 SUPPORT core/names_world core/world)
fs_test(problem_outputs SLOW_UNDER_ASAN DOCS ONE_THREAD SUPPORT ui/world LIBS PkgConfig::UTF8PROC WRAP problems_search)
