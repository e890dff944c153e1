fs_module(store
    USES core base
    LIBS PkgConfig::CRYPTO)
