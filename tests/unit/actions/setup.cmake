fs_test(actions_own_streams LABEL unit SOURCES test_own_streams.c USES actions net core base)
target_link_options(actions_own_streams PRIVATE -Wl,--wrap=api_read,--wrap=api_send,--wrap=api_way_to
                    -Wl,--wrap=api_accounts,--wrap=api_in_account,--wrap=nanosleep,--wrap=clock_mono_ns)
