fs_test(closed_consumer WRAP api_read api_change)
fs_test(consumer_replicas WRAP api_read nanosleep clock_mono_ns)
