fs_test(title SUPPORT dns_names ui/world LIBS PkgConfig::UTF8PROC)
