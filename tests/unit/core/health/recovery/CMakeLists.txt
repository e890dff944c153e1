fs_test(harm SUPPORT core/names_world core/world)
