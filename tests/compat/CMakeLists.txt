# Compatibility with the released versions: these tests open the folders of tests/fixtures that tests/README.md lists.
add_executable(compat_print_bucket print_bucket.c)
target_link_libraries(compat_print_bucket PRIVATE fs_test_flags fs_feeds)
target_include_directories(compat_print_bucket PRIVATE ${CMAKE_SOURCE_DIR}/src/feeds/kv)

add_executable(compat_resume_journal resume_journal.c)
target_link_libraries(compat_resume_journal PRIVATE fs_test_flags fs_actions)

add_test(NAME compat_released
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/test_released.py $<TARGET_FILE:farshore>
                 $<TARGET_FILE:compat_print_bucket> $<TARGET_FILE:compat_resume_journal>)
set_tests_properties(compat_released PROPERTIES LABELS "golden;not-tsan" TIMEOUT 300)

add_test(NAME compat_surface COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/surface.py $<TARGET_FILE:farshore>)
set_tests_properties(compat_surface PROPERTIES LABELS "golden;not-tsan" TIMEOUT 300)

add_executable(compat_formats test_formats.c)
target_link_libraries(compat_formats PRIVATE fs_test_flags fs_actions)
target_compile_definitions(compat_formats PRIVATE FS_FIXTURES="${CMAKE_SOURCE_DIR}/tests/fixtures")
add_test(NAME compat_formats COMMAND compat_formats)
set_tests_properties(compat_formats PROPERTIES LABELS "golden;not-tsan" TIMEOUT 300)

add_test(NAME compat_0_7_0
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/test_0_7_0.py $<TARGET_FILE:farshore>
                 $<TARGET_FILE:compat_print_bucket> $<TARGET_FILE:compat_resume_journal>)
add_executable(compat_0_7_0_mirrors test_0_7_0_mirrors.c)
target_link_libraries(compat_0_7_0_mirrors PRIVATE fs_test_flags fs_core)
target_compile_definitions(compat_0_7_0_mirrors PRIVATE FS_FIXTURES="${CMAKE_SOURCE_DIR}/tests/fixtures")
add_test(NAME compat_0_7_0_mirrors COMMAND compat_0_7_0_mirrors)
set_tests_properties(compat_0_7_0 compat_0_7_0_mirrors PROPERTIES LABELS "golden;not-tsan" TIMEOUT 300)

add_test(NAME compat_0_8_0
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/test_0_8_0.py $<TARGET_FILE:farshore>
                 $<TARGET_FILE:compat_print_bucket> $<TARGET_FILE:compat_resume_journal>)
add_executable(compat_0_8_0_mirrors test_0_8_0_mirrors.c)
target_link_libraries(compat_0_8_0_mirrors PRIVATE fs_test_flags fs_actions)
target_compile_definitions(compat_0_8_0_mirrors PRIVATE FS_FIXTURES="${CMAKE_SOURCE_DIR}/tests/fixtures")
add_test(NAME compat_0_8_0_mirrors COMMAND compat_0_8_0_mirrors)
set_tests_properties(compat_0_8_0 compat_0_8_0_mirrors PROPERTIES LABELS "golden;not-tsan" TIMEOUT 300)
