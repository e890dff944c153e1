pkg_check_modules(CRYPTO REQUIRED IMPORTED_TARGET libcrypto)

fs_module(record
    USES core base
    LIBS PkgConfig::ZSTD PkgConfig::CRYPTO Threads::Threads)
