fs_test(orphans SUPPORT core/names_world core/world)
