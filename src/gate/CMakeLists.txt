fs_module(gate
    USES store connect config feeds net core base)
