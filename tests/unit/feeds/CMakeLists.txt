fs_test(feeds_ask LABEL unit SOURCES test_ask.c USES feeds net core base LIBS EV::EV)
target_link_options(feeds_ask PRIVATE -Wl,--wrap=nats_conn_publish)
fs_test(feeds_decode LABEL unit SOURCES test_decode.c USES feeds core base)
target_compile_definitions(feeds_decode PRIVATE FS_FIXTURES="${CMAKE_SOURCE_DIR}/tests/fixtures")
fs_test(feeds_pace LABEL unit SOURCES test_pace.c USES feeds net core base LIBS EV::EV)
fs_test(feeds_reply LABEL unit SOURCES test_reply.c USES feeds net core base LIBS EV::EV)
fs_test(feeds_seen LABEL unit SOURCES test_seen.c USES feeds net core base LIBS EV::EV)
fs_test(feeds_survey LABEL unit SOURCES test_survey.c USES feeds core base)
fs_test(feeds_survey_way LABEL unit SOURCES test_survey_way.c USES feeds net core base)
fs_test(feeds_way LABEL unit SOURCES test_way.c USES feeds net core base LIBS EV::EV)
fs_test(feeds_write_decode LABEL unit SOURCES test_write_decode.c USES feeds core base)
target_compile_definitions(feeds_write_decode PRIVATE
    FS_CORPUS="${CMAKE_SOURCE_DIR}/tests/fuzz/corpus/feeds_write")
fs_test(feeds_write_reply LABEL unit SOURCES test_write_reply.c USES feeds net core base LIBS EV::EV)
fs_test(feeds_probe_feed LABEL unit SOURCES test_probe_feed.c ../net/peer.c USES feeds net core base
        LIBS EV::EV)
fs_test(feeds_probe_judge LABEL unit SOURCES test_probe_judge.c USES feeds net core base)
fs_test(feeds_state_value LABEL unit SOURCES test_state_value.c USES feeds core base)
target_compile_definitions(feeds_state_value PRIVATE
    FS_CORPUS="${CMAKE_SOURCE_DIR}/tests/fuzz/corpus/feeds_state")
fs_test(feeds_state_write LABEL unit SOURCES test_state_write.c USES feeds net core base LIBS EV::EV)
target_link_options(feeds_state_write PRIVATE -Wl,--wrap=nats_conn_open,--wrap=nats_conn_publish,--wrap=clock_mono_ns)
fs_test(feeds_run_watch LABEL unit SOURCES test_run_watch.c USES feeds net core base LIBS EV::EV)
target_link_options(feeds_run_watch PRIVATE
    -Wl,--wrap=nats_conn_open,--wrap=nats_conn_publish,--wrap=clock_mono_ns)
fs_test(feeds_own_way LABEL unit SOURCES test_own_way.c USES feeds net core base LIBS EV::EV)
target_link_options(feeds_own_way PRIVATE
    -Wl,--wrap=nats_conn_open,--wrap=nats_conn_publish,--wrap=clock_mono_ns)
fs_test(feeds_dns_feed LABEL unit TIMEOUT 120 SOURCES test_dns_feed.c ../net/dns_peer.c ../net/peer.c USES feeds net core base
        LIBS EV::EV)
fs_test(feeds_dns_api LABEL unit SOURCES test_dns_api.c USES feeds net core base LIBS EV::EV)
fs_test(feeds_dns_word LABEL unit SOURCES test_dns_word.c USES feeds net core base)
target_compile_definitions(feeds_dns_word PRIVATE FS_CORPUS="${CMAKE_SOURCE_DIR}/tests/fuzz/corpus/feeds_dns")
fs_include_test_lists()
