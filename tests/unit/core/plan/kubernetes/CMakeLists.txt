fs_test(kube_plan SUPPORT core/dns_world core/plan_world core/world)
fs_test(kube_report SUPPORT core/dns_world core/plan_world core/world USES report ONE_THREAD)
fs_test(kube_step)
