fs_test(change SUPPORT core/world)
fs_test(config_kept SUPPORT core/mirror_world core/world)
fs_test(roles SUPPORT core/world)
fs_test(stream_rows SUPPORT core/world)
