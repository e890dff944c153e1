fs_test(observer_mirror SUPPORT core/mirror_world core/world)
