fs_module(session
    USES connect config actions feeds record net core base
    LIBS EV::EV Threads::Threads)
