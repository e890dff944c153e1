fs_test(kube_guards SUPPORT core/dns_world core/plan_world core/world)
fs_test(readiness_kube SUPPORT core/clusters_world core/ready_world core/world)
