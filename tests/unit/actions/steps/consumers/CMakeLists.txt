fs_test(consumer_replicas WRAP api_read nanosleep clock_mono_ns)
