fs_test(feeds_write_account LABEL unit SOURCES test_write_account.c USES feeds net core base LIBS EV::EV)
target_link_options(feeds_write_account PRIVATE -Wl,--wrap=nats_conn_open,--wrap=nats_conn_publish)
