fs_module(record
    USES core base
    LIBS PkgConfig::ZSTD PkgConfig::CRYPTO Threads::Threads)
