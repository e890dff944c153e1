fs_module(core
    USES base)
