# Tools to measure with; built with the tests, run by hand and by tests/integration.
add_executable(feed_watch feed_watch.c)
target_link_libraries(feed_watch PRIVATE fs_flags fs_feeds EV::EV)

add_executable(bench_ui bench_ui.c ../support/kube_pair.c ../support/ui/world.c)
target_link_libraries(bench_ui PRIVATE fs_flags fs_ui fs_core fs_base util)
target_include_directories(bench_ui PRIVATE ${CMAKE_SOURCE_DIR}/tests)

add_executable(standin standin.c)
target_link_libraries(standin PRIVATE fs_flags fs_net NATS::NATS)

add_executable(decode_bench decode_bench.c)
target_link_libraries(decode_bench PRIVATE fs_flags fs_feeds)

add_executable(bench_model bench_model.c)
target_link_libraries(bench_model PRIVATE fs_flags fs_core fs_base)

add_executable(bench_recording bench_recording.c reference.c reference_replies.c)
target_link_libraries(bench_recording PRIVATE fs_flags fs_record fs_core fs_base m)

# Preloaded into the shipped program by full_size.py; a sanitizer cannot be preloaded this way.
if(NOT FS_SANITIZE AND NOT FS_FUZZ)
    add_library(loop_hold MODULE loop_hold.c)
    target_link_libraries(loop_hold PRIVATE fs_flags ${CMAKE_DL_LIBS})
    set_target_properties(loop_hold PROPERTIES PREFIX "")
endif()

add_executable(bench_plan bench_plan.c)
target_link_libraries(bench_plan PRIVATE fs_test_flags support_core_sized_world support_core_world fs_console)
