fs_test(running_end LIBS EV::EV)
