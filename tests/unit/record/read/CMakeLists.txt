fs_test(damage ONE_THREAD TIMEOUT 180 LIBS record_world PkgConfig::ZSTD)
fs_test(kill TIMEOUT 240 LIBS record_world ARGS $<TARGET_FILE:record_writer>)
fs_test(marks ONE_THREAD TIMEOUT 180 LIBS record_world PkgConfig::ZSTD)
fs_test(recording ONE_THREAD TIMEOUT 180 LIBS record_world PkgConfig::ZSTD)

# A reader that knows only the documented format.
add_executable(record_fresh record_fresh.c)
target_link_libraries(record_fresh PRIVATE record_world)
add_test(NAME record_frec COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/frec.py
         ${CMAKE_SOURCE_DIR}/tests/tools/frec.py $<TARGET_FILE:record_fresh>)
set_tests_properties(record_frec PROPERTIES LABELS unit TIMEOUT 600 SKIP_RETURN_CODE 77)
