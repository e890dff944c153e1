foreach(scene create users)
    add_test(NAME integration_setup_${scene} COMMAND ${Python3_EXECUTABLE} -B
             ${CMAKE_CURRENT_SOURCE_DIR}/setup_command.py $<TARGET_FILE:farshore> ${scene})
    set_tests_properties(integration_setup_${scene} PROPERTIES
                         LABELS "integration;not-tsan;not-asan" TIMEOUT 900 SKIP_RETURN_CODE 77 COST 60)
endforeach()
