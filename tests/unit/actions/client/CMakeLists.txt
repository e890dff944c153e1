fs_test(api WRAP nats_conn_open nats_conn_stop nats_conn_publish clock_mono_ns)
fs_test(api_account WRAP nats_conn_open nats_conn_publish nats_conn_stop nats_conn_close
        clock_mono_ns)
fs_test(api_judge)
fs_test(api_list WRAP api_read)
fs_test(api_permissions WRAP nats_conn_open nats_conn_stop nats_conn_publish nats_listen_once)
fs_test(api_route WRAP nats_conn_open nats_conn_stop clock_mono_ns)
fs_test(lock WRAP api_read api_send api_route_to permit_check_valid nanosleep clock_mono_ns
        clock_suspended_ns)
fs_test(lock_read WRAP api_read api_route_to)
fs_test(lock_regions WRAP lock_list lock_region_of lock_watch lock_acquire lock_put lock_remember
        api_route_to api_send nanosleep clock_mono_ns)
fs_test(own_streams WRAP api_read api_send api_route_to api_accounts api_in_account nanosleep
        clock_mono_ns)
fs_test(permit)
fs_test(permit_canary WRAP api_prove_drop api_send lock_check lock_epoch journal_intent journal_answer)
fs_test(api_shared WRAP api_send)
fs_test(api_load)
fs_test(link_pace)
