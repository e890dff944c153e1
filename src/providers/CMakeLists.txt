pkg_check_modules(CRYPTO REQUIRED IMPORTED_TARGET libcrypto)
pkg_check_modules(EXPAT REQUIRED IMPORTED_TARGET expat)

fs_module(providers
    USES net core base
    LIBS PkgConfig::CRYPTO PkgConfig::EXPAT)
