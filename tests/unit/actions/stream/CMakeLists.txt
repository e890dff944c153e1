fs_test(ack_subject)
fs_test(snapshot_content)
fs_test(snapshot_file)
fs_test(stream_reader WRAP api_send api_read bulk_open_large_reader bulk_peers bulk_pull bulk_take bulk_close)
