fs_test(probe_feed SUPPORT net/peer LIBS EV::EV)
fs_test(probe_judge)
fs_test(write_account SUPPORT net/fake_conn LIBS EV::EV
        WRAP nats_conn_open nats_conn_publish nats_conn_stop nats_conn_close)
fs_test(write_trace SUPPORT net/fake_conn LIBS EV::EV
        WRAP nats_conn_open nats_conn_publish nats_conn_stop nats_conn_close clock_mono_ns)
fs_test(write_decode CORPUS feeds_write)
fs_test(write_reply SUPPORT net/fake_conn LIBS EV::EV
        WRAP nats_conn_open nats_conn_publish nats_conn_stop nats_conn_close clock_mono_ns)
