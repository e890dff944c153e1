fs_test(drill GOLDEN drill SUPPORT ui/golden LIBS PkgConfig::CJSON)
fs_test(drill_wan)
fs_test(engine)
