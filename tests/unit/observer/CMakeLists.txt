fs_test(jobs)
fs_test(observer_mirror SUPPORT core/mirror_world core/world)
fs_test(observer_orphans)
