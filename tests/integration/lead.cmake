add_test(NAME integration_accounts COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/accounts.py $<TARGET_FILE:farshore>)
set_tests_properties(integration_accounts PROPERTIES LABELS "integration;not-tsan" TIMEOUT 900 COST 60 SKIP_RETURN_CODE 77)
