fs_test(drill_clients)
