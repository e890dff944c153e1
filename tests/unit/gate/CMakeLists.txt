fs_test(gate ONE_THREAD WRAP rename symlink store_read_streams)
fs_test(gate_folders WRAP store_read_streams store_export_folder store_summarize_folder
        clock_mono_ns)
fs_test(gate_links ONE_THREAD WRAP store_read_streams store_read_groups dir_free_bytes rename clock_wall_ns)
fs_test(gate_linker WRAP system_changes_open)
