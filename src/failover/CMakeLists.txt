fs_module(failover
    USES report session connect config actions feeds net core base
    LIBS EV::EV Threads::Threads)
