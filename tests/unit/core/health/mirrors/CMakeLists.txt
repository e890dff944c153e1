fs_test(hold_keeper)
fs_test(orphans SUPPORT core/names_world core/world)
