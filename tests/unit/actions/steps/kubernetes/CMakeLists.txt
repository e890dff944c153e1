fs_test(kube_goal)
