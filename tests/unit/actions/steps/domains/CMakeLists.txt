fs_test(step_discard_origin WRAP api_read)
