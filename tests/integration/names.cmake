add_test(NAME integration_names COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/names.py $<TARGET_FILE:farshore> $<TARGET_FILE:stop_at>)
set_tests_properties(integration_names PROPERTIES
                     LABELS "integration;not-tsan;not-asan" TIMEOUT 1800 SKIP_RETURN_CODE 77 COST 150)
