fs_test(approval WRAP api_read api_tell api_way_to lock_read lock_check lock_epoch nanosleep
        clock_mono_ns)
