fs_module(observer
    USES failover webhooks report session connect config actions feeds net core base
    LIBS EV::EV Threads::Threads)
