pkg_check_modules(CRYPTO REQUIRED IMPORTED_TARGET libcrypto)

fs_module(actions
    USES providers net core base
    LIBS PkgConfig::CRYPTO Threads::Threads)
