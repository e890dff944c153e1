fs_test(incident_line LIBS PkgConfig::UTF8PROC)
