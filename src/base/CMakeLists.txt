fs_module(base)
