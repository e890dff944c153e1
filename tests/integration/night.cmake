foreach(scene shutdown files crash)
    add_test(NAME integration_night_${scene} COMMAND ${Python3_EXECUTABLE} -B
             ${CMAKE_CURRENT_SOURCE_DIR}/night.py $<TARGET_FILE:farshore> ${scene})
    set_tests_properties(integration_night_${scene} PROPERTIES
                         LABELS "integration;not-tsan;not-asan" TIMEOUT 1200 SKIP_RETURN_CODE 77 COST 60)
endforeach()
set_tests_properties(integration_night_crash PROPERTIES LABELS "integration;slow;not-tsan;not-asan" COST 300)
