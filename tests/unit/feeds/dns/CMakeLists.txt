fs_test(dns_api LIBS EV::EV)
fs_test(dns_feed TIMEOUT 120 SUPPORT net/dns_peer net/peer LIBS EV::EV)
fs_test(dns_word CORPUS feeds_dns)
fs_test(dns_txt)
