fs_test(dns_call)
fs_test(dns_write)
fs_test(rfc2136)
fs_test(tsig)
