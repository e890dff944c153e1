fs_test(actions_api_account LABEL unit SOURCES test_api_account.c USES actions net core base)
target_link_options(actions_api_account PRIVATE -Wl,--wrap=nats_conn_open,--wrap=nats_conn_publish
                    -Wl,--wrap=nats_conn_stop,--wrap=nats_conn_close,--wrap=clock_mono_ns)
