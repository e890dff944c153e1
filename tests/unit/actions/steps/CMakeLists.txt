fs_test(drain SUPPORT actions/marked_stream WRAP api_read stream_reader_count journal_value
        clock_mono_ns stream_reader_open stream_reader_next stream_reader_close)
fs_test(flip_changes)
fs_test(history WRAP api_read stream_reader_count nanosleep)
fs_test(mirror WRAP api_read api_change nanosleep clock_mono_ns)
fs_test(remove SUPPORT actions/marked_stream WRAP api_read api_change journal_value
        stream_reader_open stream_reader_next stream_reader_close)
fs_test(snapshot SUPPORT actions/marked_stream WRAP api_read stream_reader_open stream_reader_next
        stream_reader_close)
fs_test(step_consumer WRAP api_read api_change nanosleep)
fs_test(step_copy WRAP copying_compare copying_state)
fs_test(step_describe)
fs_test(step_each WRAP clock_mono_ns)
fs_test(step_flip WRAP lock_check lock_epoch nanosleep clock_mono_ns)
fs_test(step_follow WRAP api_read)
