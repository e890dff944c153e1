fs_test(credentials LIBS PkgConfig::CJSON PkgConfig::CRYPTO)
