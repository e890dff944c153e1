fs_test(step_drop_origin WRAP api_read)
