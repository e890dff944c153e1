# The program as its user meets it: on a pseudo terminal, and on the command line.
# fs_e2e(NAME SECONDS …) runs test_NAME.py; the other arguments are those of fs_lab_test() in tests/integration.
function(fs_e2e name seconds)
    fs_lab_test(${name} test_${name}.py ${seconds} RUNS -v ${ARGN})
    set_tests_properties(e2e_${name} PROPERTIES SKIP_REGULAR_EXPRESSION "SKIPPED ALL" ENVIRONMENT
        "FARSHORE=$<TARGET_FILE:farshore>;FS_SOURCE_DIR=${CMAKE_SOURCE_DIR}")
endfunction()

fs_e2e(acting 60 DEFAULT asan)
fs_e2e(completion 5 PARTS DEFAULT release:*bash* release:*candidates* EXTENDED asan)
fs_e2e(console 60 DEFAULT asan)
fs_e2e(drill 120 PARTS DEFAULT release:*signal* release:*killed* release:*wrong* EXTENDED asan TIMEOUT 9000)
fs_e2e(drill_suite 150 PARTS DEFAULT release:*quick* EXTENDED asan TIMEOUT 3000)
fs_e2e(drill_kubernetes 150 PARTS DEFAULT release:*cannot_run* EXTENDED release TIMEOUT 3600)
fs_e2e(habits 60 EXTENDED asan)
fs_e2e(inputs 3 DEFAULT release EXTENDED asan)
fs_e2e(pages 50 EXTENDED asan)
fs_e2e(metrics 3 DEFAULT asan)
fs_e2e(reconnect 35 DEFAULT release EXTENDED asan)
fs_e2e(recording 35 DEFAULT release EXTENDED tsan)
fs_e2e(replay 35 DEFAULT release EXTENDED asan)
fs_e2e(schema 15 PARTS DEFAULT release:*examples* release:*man_pages*)
fs_e2e(terminal 20 DEFAULT asan)
fs_e2e(wall 35 DEFAULT release EXTENDED asan)
fs_e2e(webhooks 10 DEFAULT asan EXTENDED tsan)
fs_e2e(words 5 DEFAULT asan)

# A sanitizer wants to be loaded first.
if(NOT FS_SANITIZE)
    add_library(slow_disk MODULE slow_disk.c)
    target_link_libraries(slow_disk PRIVATE ${CMAKE_DL_LIBS})
    add_dependencies(lab_programs slow_disk)
    set_property(TEST e2e_replay APPEND PROPERTY ENVIRONMENT "FS_SLOW_DISK=$<TARGET_FILE:slow_disk>")
endif()
