fs_module(drill USES report core base)
