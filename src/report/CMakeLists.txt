fs_module(report
    USES replay config actions record ui core base)
