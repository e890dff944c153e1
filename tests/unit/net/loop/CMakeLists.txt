fs_test(bridge TIMEOUT 120 LIBS EV::EV WRAP malloc calloc)
fs_test(url)
