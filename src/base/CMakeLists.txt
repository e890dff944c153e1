fs_module(base
    LIBS PkgConfig::UTF8PROC)
