fs_test(kube_source SUPPORT core/clusters_world core/world)
fs_test(kube_verdict SUPPORT core/clusters_world core/moved_world core/mirror_world core/world)
fs_test(kube_view SUPPORT core/clusters_world core/world)
