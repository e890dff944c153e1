fs_test(kube_known ONE_THREAD)
fs_test(kube_reply ONE_THREAD CORPUS feeds_kube)
