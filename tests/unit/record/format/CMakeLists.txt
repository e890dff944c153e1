fs_test(arena ONE_THREAD TIMEOUT 180 LIBS record_world PkgConfig::ZSTD)
