fs_test(harm SLOW_UNDER_ASAN SUPPORT core/names_world core/world)
fs_test(names_mode SUPPORT core/names_world core/world)
fs_test(still_down SUPPORT core/applications_world core/names_world core/world)
