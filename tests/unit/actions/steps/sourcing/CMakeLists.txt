fs_test(step_fill WRAP api_read api_change api_check_right api_await_subject bulk_open_writer
        bulk_get bulk_publish bulk_take bulk_close stream_reader_open stream_reader_next stream_reader_close)
