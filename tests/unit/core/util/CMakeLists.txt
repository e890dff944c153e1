fs_test(alias)
fs_test(index)
fs_test(stream_ref)
fs_test(history)
