fs_test(live_run_dns)
fs_test(live_run_end LIBS EV::EV)
