fs_test(drill GOLDEN drill SUPPORT ui/golden LIBS PkgConfig::CJSON)
