fs_test(approval WRAP api_read api_publish api_route_to lock_read lock_check lock_epoch nanosleep
        clock_mono_ns)
