fs_test(provision LIBS NATS::NATS PkgConfig::CJSON)
fs_test(worker LIBS NATS::NATS Threads::Threads)
fs_test(apps LIBS NATS::NATS)
