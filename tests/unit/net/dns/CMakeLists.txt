fs_test(dns_wire)
fs_test(resolver SUPPORT net/dns_peer net/peer LIBS EV::EV)
