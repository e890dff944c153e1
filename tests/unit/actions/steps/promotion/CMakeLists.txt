fs_test(step_promote)
fs_test(step_promote_replay WRAP api_read api_change)
