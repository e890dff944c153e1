fs_test(wall TIMEOUT 300 SUPPORT ui/frame ui/world LIBS PkgConfig::UTF8PROC)
fs_test(wall_golden GOLDEN ui SUPPORT dns_names ui/golden ui/world LIBS PkgConfig::UTF8PROC)
