fs_test(own_route LIBS EV::EV WRAP nats_conn_open nats_conn_publish clock_mono_ns)
fs_test(run_watch LIBS EV::EV WRAP nats_conn_open nats_conn_publish clock_mono_ns)
fs_test(state_value CORPUS feeds_state)
fs_test(state_write LIBS EV::EV WRAP nats_conn_open nats_conn_publish clock_mono_ns)
