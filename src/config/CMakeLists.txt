fs_module(config
    USES providers net core base
    LIBS PkgConfig::YAML)
