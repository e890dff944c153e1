fs_test(applications SUPPORT core/applications_world core/names_world core/world)
