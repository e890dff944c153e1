pkg_check_modules(CRYPTO REQUIRED IMPORTED_TARGET libcrypto)
fs_test(net_nats_exit LABEL unit SOURCES test_nats_exit.c USES net core base
        LIBS NATS::NATS PkgConfig::CURL PkgConfig::CRYPTO)
fs_test(net_nats_login LABEL unit SOURCES test_nats_login.c USES net core base)
fs_test(net_nats_trust LABEL unit SOURCES test_nats_trust.c USES net core base LIBS PkgConfig::CRYPTO)
