fs_test(coverage SUPPORT core/mirror_world core/world)
fs_test(gap SUPPORT core/world)
fs_test(run SUPPORT core/world)
