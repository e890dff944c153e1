fs_module(console
    USES observer failover report replay session connect config actions feeds lab record ui net core base
    LIBS EV::EV Threads::Threads)
