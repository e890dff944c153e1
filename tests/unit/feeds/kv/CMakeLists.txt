fs_test(own_route SUPPORT net/fake_conn LIBS EV::EV
        WRAP nats_conn_open nats_conn_publish nats_conn_stop nats_conn_close clock_mono_ns
             wall_clock_is_settled)
fs_test(run_watch SUPPORT net/fake_conn LIBS EV::EV
        WRAP nats_conn_open nats_conn_publish nats_conn_stop nats_conn_close clock_mono_ns)
fs_test(state_value CORPUS feeds_state)
fs_test(state_write SUPPORT net/fake_conn LIBS EV::EV
        WRAP nats_conn_open nats_conn_publish nats_conn_stop nats_conn_close clock_mono_ns
             nats_message_headers)
