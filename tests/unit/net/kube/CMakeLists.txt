fs_test(kube_auth)
fs_test(kubeconfig ONE_THREAD)
