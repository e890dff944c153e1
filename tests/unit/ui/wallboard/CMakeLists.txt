fs_test(wall TIMEOUT 300 SUPPORT dns_names ui/frame ui/world LIBS PkgConfig::UTF8PROC)
fs_test(wall_golden GOLDEN ui SUPPORT dns_names ui/colour ui/golden ui/world LIBS PkgConfig::UTF8PROC)
fs_test(wall_recorded SLOW_UNDER_ASAN ONE_THREAD TIMEOUT 300 FIXTURES USES record)
fs_test(wall_sizes SLOW_UNDER_ASAN TIMEOUT 300 SUPPORT core/large_world ui/frame LIBS PkgConfig::UTF8PROC)
