fs_module(discovery
    USES connect config actions feeds net core base)
