fs_module(discovery
    USES connect config actions net core base)
