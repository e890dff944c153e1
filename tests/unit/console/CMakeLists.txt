fs_test(observer_mirror SUPPORT core/mirror_world core/world)
fs_test(observer_objects SUPPORT core/mirror_world core/world)
fs_test(planning SUPPORT core/sized_world core/world)
fs_test(observer_orphans)
