fs_module(webhooks
    USES report config net core base
    LIBS Threads::Threads)
