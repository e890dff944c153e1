fs_test(net_bridge LABEL unit TIMEOUT 120 SOURCES test_bridge.c USES net core base LIBS EV::EV)
target_link_options(net_bridge PRIVATE -Wl,--wrap=malloc,--wrap=calloc)
fs_test(net_nats_lib LABEL unit SOURCES test_nats_lib.c USES net core base)
fs_test(net_nats_context LABEL unit SOURCES test_nats_context.c USES net core base
        LIBS PkgConfig::CJSON)
fs_test(net_nats_options LABEL unit SOURCES test_nats_options.c USES net core base)
fs_test(net_http LABEL unit SOURCES test_http.c peer.c USES net core base LIBS EV::EV)
fs_test(net_dns_wire LABEL unit SOURCES test_dns_wire.c USES net core base)
fs_test(net_http_call LABEL unit SOURCES test_http_call.c peer.c peer_thread.c USES net core base
        LIBS EV::EV)
fs_test(net_http_tls LABEL unit SOURCES test_http_tls.c USES net core base LIBS EV::EV
        ARGS ${CMAKE_CURRENT_SOURCE_DIR}/tls_peers.py)
set_tests_properties(net_http_tls PROPERTIES SKIP_RETURN_CODE 77)
fs_test(net_http_outcome LABEL unit SOURCES test_http_outcome.c USES net core base
        LIBS PkgConfig::CURL)
fs_test(net_nats_reason LABEL unit SOURCES test_nats_reason.c USES net core base)
fs_test(net_nkey LABEL unit SOURCES test_nkey.c USES net core base)
fs_test(net_nats_publish LABEL unit SOURCES test_nats_publish.c USES net core base LIBS NATS::NATS)
fs_test(net_nats_conn LABEL unit SOURCES test_nats_conn.c USES net core base LIBS NATS::NATS)
fs_test(net_resolver LABEL unit SOURCES test_resolver.c dns_peer.c peer.c USES net core base LIBS EV::EV)
fs_test(net_url LABEL unit SOURCES test_url.c USES net core base)
pkg_check_modules(CRYPTO REQUIRED IMPORTED_TARGET libcrypto)
fs_test(net_nats_exit LABEL unit SOURCES test_nats_exit.c USES net core base
        LIBS NATS::NATS PkgConfig::CURL PkgConfig::CRYPTO)
fs_test(net_nats_login LABEL unit SOURCES test_nats_login.c USES net core base)
fs_test(net_nats_trust LABEL unit SOURCES test_nats_trust.c USES net core base LIBS PkgConfig::CRYPTO)
