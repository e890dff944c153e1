# The reference deployment of tests/bench is what is recorded.
add_library(record_world STATIC world.c ../../bench/reference.c ../../bench/reference_replies.c)
target_include_directories(record_world PUBLIC ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_SOURCE_DIR}/tests
                                               ${CMAKE_SOURCE_DIR}/tests/bench)
target_link_libraries(record_world PUBLIC fs_flags fs_record fs_core fs_base PkgConfig::CMOCKA m)

foreach(name recorder retain)
    fs_test(test_record_${name} LABEL unit TIMEOUT 180 SOURCES test_${name}.c USES record core base
            LIBS record_world PkgConfig::ZSTD)
endforeach()
# They read what a recorder wrote; its thread is looked at above.
foreach(name arena damage marks player player_damage recording)
    fs_test(test_record_${name} ONE_THREAD LABEL unit TIMEOUT 180 SOURCES test_${name}.c
            USES record core base LIBS record_world PkgConfig::ZSTD)
endforeach()

# Killed at random moments by its test.
add_executable(record_writer record_writer.c)
target_link_libraries(record_writer PRIVATE fs_flags fs_record fs_core fs_base)
fs_test(test_record_kill LABEL unit TIMEOUT 240 SOURCES test_kill.c USES record core base
        LIBS record_world ARGS $<TARGET_FILE:record_writer>)

# A reader that knows only docs/RECORDING.md.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_executable(record_fresh record_fresh.c)
target_link_libraries(record_fresh PRIVATE record_world)
add_test(NAME record_frec COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/frec.py
         ${CMAKE_SOURCE_DIR}/tests/tools/frec.py $<TARGET_FILE:record_fresh>)
set_tests_properties(record_frec PROPERTIES LABELS unit TIMEOUT 600 SKIP_RETURN_CODE 77)
fs_test(test_record_released ONE_THREAD LABEL unit SOURCES test_released.c USES record core base)
target_compile_definitions(test_record_released PRIVATE FS_FIXTURES="${CMAKE_SOURCE_DIR}/tests/fixtures")
