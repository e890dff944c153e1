fs_test(audit LIBS NATS::NATS)
fs_test(client LIBS Threads::Threads WRAP nanosleep)
fs_test(returning WRAP lab_fault lab_status monitor_get nanosleep clock_mono_ns)
