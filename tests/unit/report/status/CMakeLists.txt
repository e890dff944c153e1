fs_test(check GOLDEN check SUPPORT report/world LIBS PkgConfig::CJSON)
fs_test(status GOLDEN status SUPPORT report/world dns_names LIBS PkgConfig::CJSON)
fs_test(sections)
fs_test(status_kube SUPPORT core/clusters_world core/world)
