fs_module(connect
    USES config actions providers net core base
    LIBS EV::EV Threads::Threads)
