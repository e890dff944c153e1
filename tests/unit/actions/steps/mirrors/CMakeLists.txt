fs_test(seq_set)
fs_test(step_renew_tail WRAP api_read api_change)
fs_test(removed WRAP api_read bulk_payload)
