fs_test(export GOLDEN export SUPPORT report/story report/world dns_names LIBS PkgConfig::CJSON)
fs_test(export_calm SLOW_UNDER_ASAN ONE_THREAD TIMEOUT 180 SUPPORT report/story report/world dns_names)
fs_test(export_film ONE_THREAD SUPPORT report/story report/world dns_names LIBS PkgConfig::CJSON)
fs_test(export_kube GOLDEN export SUPPORT kube_pair report/story report/world dns_names ui/golden)
fs_test(export_lines SUPPORT report/world dns_names LIBS PkgConfig::CJSON)
fs_test(net_loss ONE_THREAD SUPPORT report/story report/world dns_names)
fs_test(review ONE_THREAD SUPPORT report/story report/world dns_names)
fs_test(review_chart ONE_THREAD SUPPORT report/story report/world dns_names)
fs_test(review_left_behind ONE_THREAD SUPPORT core/names_world core/world)
fs_test(review_problems ONE_THREAD SUPPORT report/story report/world dns_names)
fs_test(review_story ONE_THREAD SUPPORT report/story report/world dns_names)

# A real incident, exported and read by the programs that it is made for.
add_test(NAME report_export_fixture COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/export_fixture.py
         $<TARGET_FILE:farshore> ${CMAKE_SOURCE_DIR}/tests/fixtures/recordings/rg1-killed.frec)
set_tests_properties(report_export_fixture PROPERTIES LABELS golden TIMEOUT 600)
