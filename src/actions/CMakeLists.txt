fs_module(actions
    USES providers net core base
    LIBS PkgConfig::CRYPTO Threads::Threads)
