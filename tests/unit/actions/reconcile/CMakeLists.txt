fs_test(copy_index)
fs_test(copy_message)
fs_test(copying WRAP api_read bulk_payload stream_reader_open stream_reader_next
        stream_reader_close)
fs_test(queue_progress)
fs_test(replayed)
fs_test(tail_filter WRAP api_read)
fs_test(import_file)
fs_test(subject_route)
