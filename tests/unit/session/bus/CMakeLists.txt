fs_test(bus)
fs_test(sleep_watch)
fs_test(verdict_events)
