foreach(unit cloudflare dns_call dns_write powerdns_zone provider rfc2136 route53 set_draft sigv4 tsig value zone_text)
    fs_test(providers_${unit} LABEL unit SOURCES test_${unit}.c USES providers net core base)
endforeach()
fs_test(providers_http LABEL unit
        SOURCES test_provider_http.c ../net/peer.c ../net/peer_thread.c
        USES providers net core base LIBS EV::EV)
