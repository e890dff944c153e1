fs_test(harm SUPPORT core/names_world core/world)
fs_test(applications SUPPORT core/applications_world core/names_world core/world)
fs_test(edges SUPPORT core/applications_world core/names_world core/world)
