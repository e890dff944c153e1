fs_test(kube GOLDEN ui SUPPORT kube_pair ui/frame ui/golden ui/world LIBS PkgConfig::UTF8PROC)
