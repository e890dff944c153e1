fs_test(conditions)
fs_test(copy_index)
fs_test(copy_message)
fs_test(copying WRAP api_read bulk_payload stream_reader_open stream_reader_next
        stream_reader_close)
fs_test(held_range WRAP clock_mono_ns)
fs_test(queue_progress)
fs_test(replayed)
fs_test(short_range WRAP api_read)
fs_test(tail_filter WRAP api_read)
fs_test(import_file)
fs_test(subject_route)
fs_test(copying_search WRAP api_read api_round_trip_ns bulk_payload bulk_open_writer bulk_close bulk_peers
        bulk_get bulk_take short_range_fetch stream_reader_open stream_reader_next stream_reader_close
        import_reader_open import_reader_next import_reader_head import_reader_close refused_stream_walk)
