fs_test(step_clone WRAP api_read mirror_link_restore)
fs_test(step_clone_stalled WRAP api_read api_change nanosleep clock_mono_ns)
fs_test(step_erase WRAP api_read api_change clock_mono_ns)
fs_test(step_trial WRAP api_read api_change)
