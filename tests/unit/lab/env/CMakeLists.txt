fs_test(disk LIBS EV::EV)
fs_test(lab_files)
fs_test(resolve LIBS Threads::Threads)
