fs_test(http SUPPORT net/peer LIBS EV::EV)
fs_test(http_call SUPPORT net/peer net/peer_thread LIBS EV::EV)
fs_test(http_outcome LIBS PkgConfig::CURL)
fs_test(http_tls LIBS EV::EV ARGS ${CMAKE_CURRENT_SOURCE_DIR}/tls_peers.py)
