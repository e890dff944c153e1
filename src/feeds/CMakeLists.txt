fs_module(feeds
    USES net core base
    LIBS EV::EV Threads::Threads)
