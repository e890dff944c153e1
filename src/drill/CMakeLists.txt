fs_module(drill USES report config lab core base)
