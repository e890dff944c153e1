fs_test(event_codec)
fs_test(event_delta)
fs_test(event_delta_lines)
fs_test(event_delta_table)
