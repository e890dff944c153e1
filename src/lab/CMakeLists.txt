fs_module(lab
    USES net core base
    LIBS EV::EV NATS::NATS PkgConfig::CRYPTO Threads::Threads)
