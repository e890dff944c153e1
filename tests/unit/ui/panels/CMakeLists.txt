fs_test(list_pages GOLDEN ui SUPPORT ui/golden ui/world LIBS PkgConfig::UTF8PROC)
fs_test(title SUPPORT dns_names ui/world LIBS PkgConfig::UTF8PROC)
