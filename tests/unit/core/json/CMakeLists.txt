fs_test(edit FIXTURES)
fs_test(json)
fs_test(json_decode)
fs_test(json_out)
