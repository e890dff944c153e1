fs_test(gate ONE_THREAD WRAP rename store_read_streams)
fs_test(gate_folders WRAP store_read_streams store_export_folder)
fs_test(gate_links ONE_THREAD WRAP store_read_streams dir_free_bytes)
fs_test(gate_linker WRAP system_changes_open)
