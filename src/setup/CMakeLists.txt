fs_module(setup
    USES config actions core base)
