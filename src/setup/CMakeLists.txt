fs_module(setup
    USES connect config actions feeds net core base)
