fs_module(config
    USES net core base
    LIBS PkgConfig::YAML)
