fs_test(aws)
fs_test(route53)
fs_test(sigv4)
