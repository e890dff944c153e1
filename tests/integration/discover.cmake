add_test(NAME integration_discover COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/discover.py $<TARGET_FILE:farshore>)
set_tests_properties(integration_discover PROPERTIES
                     LABELS "integration;not-tsan;not-asan" TIMEOUT 1200 SKIP_RETURN_CODE 77 COST 60)
