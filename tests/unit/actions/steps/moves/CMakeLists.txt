fs_test(step_relocate WRAP api_read api_change nanosleep clock_mono_ns)
fs_test(step_move_copy WRAP api_read api_change)
