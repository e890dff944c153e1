fs_test(incident)
fs_test(step_stream)
