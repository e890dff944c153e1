fs_module(drill USES failover setup report session connect config actions lab net core base
    LIBS EV::EV)
