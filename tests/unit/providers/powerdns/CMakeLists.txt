fs_test(powerdns_zone)
