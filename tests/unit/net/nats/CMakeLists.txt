fs_test(nats_conn LIBS NATS::NATS)
fs_test(nats_exit LIBS NATS::NATS PkgConfig::CURL PkgConfig::CRYPTO)
fs_test(nats_lib)
fs_test(nats_publish LIBS NATS::NATS)
