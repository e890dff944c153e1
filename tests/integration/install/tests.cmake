fs_lab_test(bare_roots bare_roots.py PARTS FULL_ONLY TIMEOUT 5400)
fs_lab_test(container container.py PARTS STATIC FULL_ONLY)
fs_lab_test(static_program static_program.py PARTS STATIC FULL_ONLY)
fs_lab_test(tls_load tls_load.py RUNS farshore PARTS STATIC FULL_ONLY)

if(NOT FS_SANITIZE)
    add_test(NAME installed_files COMMAND ${FS_RUN} ${CMAKE_CURRENT_LIST_DIR}/installed_files.py ${CMAKE_COMMAND} ${CMAKE_BINARY_DIR})
    set_tests_properties(installed_files PROPERTIES LABELS unit TIMEOUT 120)
endif()
