# The program as its user meets it: on a pseudo terminal, and by its words.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

function(fs_e2e name)
    add_test(NAME e2e_${name} COMMAND ${Python3_EXECUTABLE} -B
             ${CMAKE_CURRENT_SOURCE_DIR}/test_${name}.py -v)
    set_tests_properties(e2e_${name} PROPERTIES LABELS e2e TIMEOUT 900 ENVIRONMENT
        "FARSHORE=$<TARGET_FILE:farshore>;FS_SOURCE_DIR=${CMAKE_SOURCE_DIR}"
        SKIP_REGULAR_EXPRESSION "SKIPPED ALL")
endfunction()

fs_e2e(console)
fs_e2e(wall)
fs_e2e(recording)
fs_e2e(replay)
fs_e2e(words)
fs_e2e(reconnect)
fs_e2e(acting)
fs_e2e(drill)
# A sanitizer wants to be loaded first.
if(NOT FS_SANITIZE)
    add_library(slow_disk MODULE slow_disk.c)
    target_link_libraries(slow_disk PRIVATE ${CMAKE_DL_LIBS})
    set_property(TEST e2e_replay APPEND PROPERTY ENVIRONMENT "FS_SLOW_DISK=$<TARGET_FILE:slow_disk>")
endif()
# In seconds, so that the longest begin.
# The full cut drills with every server, and ten times in a row.
set_tests_properties(e2e_drill PROPERTIES COST 100 TIMEOUT 9000)
set_tests_properties(e2e_console e2e_acting PROPERTIES COST 60)
set_tests_properties(e2e_recording e2e_replay e2e_reconnect e2e_wall PROPERTIES COST 35)
# Screens are one thread's work; what runs beside it is in the integration tests (see there).
set_property(TEST e2e_console e2e_replay e2e_wall e2e_words e2e_reconnect e2e_acting e2e_drill APPEND
             PROPERTY LABELS not-tsan)
set_property(TEST e2e_recording APPEND PROPERTY LABELS not-asan)
