fs_module(ui
    USES core base
    LIBS PkgConfig::NCURSESW PkgConfig::UTF8PROC m)
