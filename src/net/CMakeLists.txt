fs_module(net
    USES core base
    LIBS NATS::NATS EV::EV PkgConfig::CJSON PkgConfig::CRYPTO PkgConfig::SSL PkgConfig::CURL PkgConfig::CARES
         PkgConfig::YAML Threads::Threads)
