fs_test(decode FIXTURES)
fs_test(decode_peers)
fs_test(decode_account)
fs_test(decode_sources)
