fs_test(edit FIXTURES)
fs_test(json)
