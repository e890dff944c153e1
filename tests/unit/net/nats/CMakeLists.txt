fs_test(nats_conn LIBS NATS::NATS)
fs_test(nats_exit LIBS NATS::NATS PkgConfig::CURL PkgConfig::CRYPTO)
fs_test(nats_lib)
fs_test(nats_publish LIBS NATS::NATS)
fs_test(nats_client SUPPORT net/fake_conn LIBS EV::EV
        WRAP nats_conn_open nats_conn_publish nats_conn_stop nats_conn_close)
fs_test(nats_queue SUPPORT net/fake_conn LIBS EV::EV
        WRAP nats_conn_open nats_conn_publish nats_conn_stop nats_conn_close nats_listen_once)
fs_test(nats_sender)
fs_test(nats_share SUPPORT net/fake_conn LIBS EV::EV
        WRAP nats_conn_open nats_conn_publish nats_conn_stop nats_conn_close)
