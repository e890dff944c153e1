fs_test(step_rescue WRAP api_read api_change nanosleep clock_mono_ns)
