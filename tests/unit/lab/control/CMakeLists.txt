fs_test(audit)
fs_test(client LIBS Threads::Threads WRAP nanosleep)
fs_test(returning WRAP lab_fault lab_status monitor_get nanosleep clock_mono_ns)

# The lab's commands alone; tests/integration/lab/test_lab.py drives it.
add_executable(farshore_lab ${CMAKE_SOURCE_DIR}/tests/integration/lab_main.c)
target_link_libraries(farshore_lab PRIVATE fs_lab)
