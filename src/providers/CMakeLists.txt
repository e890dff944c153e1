fs_module(providers
    USES net core base
    LIBS PkgConfig::CRYPTO PkgConfig::EXPAT)
