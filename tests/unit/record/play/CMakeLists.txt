fs_test(player ONE_THREAD TIMEOUT 180 LIBS record_world PkgConfig::ZSTD)
fs_test(player_damage ONE_THREAD TIMEOUT 180 LIBS record_world PkgConfig::ZSTD)
fs_test(released ONE_THREAD FIXTURES)
