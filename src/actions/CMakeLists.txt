fs_module(actions
    USES providers net core base
    LIBS PkgConfig::CRYPTO PkgConfig::UTF8PROC Threads::Threads)
