add_test(NAME integration_check_accounts COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/check_accounts.py $<TARGET_FILE:farshore>)
set_tests_properties(integration_check_accounts PROPERTIES
                     LABELS "integration;not-tsan;not-asan" TIMEOUT 900 SKIP_RETURN_CODE 77 COST 50)
