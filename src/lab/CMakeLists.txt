fs_module(lab
    USES net core base
    LIBS EV::EV NATS::NATS PkgConfig::CJSON PkgConfig::CRYPTO Threads::Threads)
