# Programs that scripts run against real servers.
add_executable(test_feed test_feed.c)
target_link_libraries(test_feed PRIVATE fs_flags fs_feeds EV::EV)
add_executable(test_conn test_conn.c)
target_link_libraries(test_conn PRIVATE fs_flags fs_net)
add_executable(test_actions test_actions.c)
target_link_libraries(test_actions PRIVATE fs_flags fs_actions)
add_executable(test_run test_run.c)
target_link_libraries(test_run PRIVATE fs_flags fs_actions)
add_executable(test_copy test_copy.c)
target_link_libraries(test_copy PRIVATE fs_flags fs_actions)
add_executable(test_recipe test_recipe.c)
target_link_libraries(test_recipe PRIVATE fs_flags fs_actions)
add_executable(test_provider test_provider.c)
target_link_libraries(test_provider PRIVATE fs_flags fs_providers PkgConfig::CJSON)
add_library(stop_at MODULE stop_at.c) # preloaded into `farshore run`
target_compile_definitions(stop_at PRIVATE _GNU_SOURCE)
target_link_libraries(stop_at PRIVATE ${CMAKE_DL_LIBS})
add_executable(hear_plan hear_plan.c)
target_link_libraries(hear_plan PRIVATE fs_flags fs_cli)
add_executable(write_watch write_watch.c)
target_link_libraries(write_watch PRIVATE fs_flags fs_cli)
add_executable(probe_watch probe_watch.c)
target_link_libraries(probe_watch PRIVATE fs_flags fs_cli EV::EV)
add_executable(dns_watch dns_watch.c)
target_link_libraries(dns_watch PRIVATE fs_flags fs_cli EV::EV)

# Needs a nats-server: FS_NATS_SERVER, else the one in PATH, else it is skipped.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME integration_conn COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/conn.py $<TARGET_FILE:test_conn>)
add_test(NAME integration_feed COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/feed.py $<TARGET_FILE:test_feed> $<TARGET_FILE:feed_watch>
         $<TARGET_FILE:standin>)
add_test(NAME integration_actions COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/actions.py $<TARGET_FILE:test_actions>)
add_test(NAME integration_runs COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/runs.py $<TARGET_FILE:test_run>)
add_test(NAME integration_copies COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/copies.py $<TARGET_FILE:test_copy>)
add_test(NAME integration_hear_plan COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/hear_plan.py $<TARGET_FILE:hear_plan>)
add_test(NAME integration_recipes COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/recipes.py $<TARGET_FILE:test_recipe>)
set_tests_properties(integration_recipes PROPERTIES LABELS integration TIMEOUT 900 SKIP_RETURN_CODE 77)
set_tests_properties(integration_conn integration_feed integration_actions integration_runs integration_copies integration_hear_plan PROPERTIES
                     LABELS integration TIMEOUT 900 SKIP_RETURN_CODE 77)

# One suite for all providers: a file provider_TYPE.py is all that one more takes.
add_test(NAME integration_providers COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/provider.py $<TARGET_FILE:test_provider>)
set_tests_properties(integration_providers PROPERTIES LABELS integration TIMEOUT 60)
file(GLOB provider_rows RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS provider_*.py)
list(REMOVE_ITEM provider_rows provider_row.py)
foreach(file IN LISTS provider_rows)
    string(REGEX REPLACE "^provider_(.*)\\.py$" "\\1" type ${file})
    add_test(NAME integration_provider_${type} COMMAND ${Python3_EXECUTABLE} -B
             ${CMAKE_CURRENT_SOURCE_DIR}/provider.py $<TARGET_FILE:test_provider> ${type})
    set_tests_properties(integration_provider_${type} PROPERTIES
                         LABELS integration TIMEOUT 600 COST 20 SKIP_RETURN_CODE 77)
endforeach()

# Of the DNS servers alone: nothing of ours is under test, so that no sanitizer needs it.
add_test(NAME integration_dns_answers COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/dns_answers.py)
set_tests_properties(integration_dns_answers PROPERTIES
                     LABELS "integration;not-tsan;not-asan" TIMEOUT 300 SKIP_RETURN_CODE 77)

add_test(NAME integration_dns_observed COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/dns_observed.py $<TARGET_FILE:dns_watch>)
# One thread, so that the other sanitizer has nothing to find.
set_tests_properties(integration_dns_observed PROPERTIES LABELS "integration;not-tsan" TIMEOUT 300 SKIP_RETURN_CODE 77)

# The matrix of faults has labs side by side; the lab's own promises one after the other.
add_test(NAME integration_matrix COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/matrix.py $<TARGET_FILE:farshore>)
add_test(NAME integration_logins COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/logins.py $<TARGET_FILE:farshore>)
add_test(NAME integration_check COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/check.py $<TARGET_FILE:farshore>)
add_test(NAME integration_writes COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/writes.py $<TARGET_FILE:farshore> $<TARGET_FILE:write_watch>)
add_test(NAME integration_probes COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/probes.py $<TARGET_FILE:farshore> $<TARGET_FILE:probe_watch>)
add_test(NAME integration_observer COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/observer.py $<TARGET_FILE:farshore>)
add_test(NAME integration_returns COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/returns.py $<TARGET_FILE:farshore>)
add_test(NAME integration_return COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/return_.py $<TARGET_FILE:farshore>)
add_test(NAME integration_leaders COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/leaders.py $<TARGET_FILE:farshore>)
add_test(NAME integration_told COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/told.py $<TARGET_FILE:farshore>)
add_test(NAME integration_rescues COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/rescues.py $<TARGET_FILE:farshore>)
add_test(NAME integration_situations COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/situations.py $<TARGET_FILE:farshore>)
add_test(NAME integration_failover COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/failover.py $<TARGET_FILE:farshore> $<TARGET_FILE:stop_at>)
add_test(NAME integration_flip COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/flip.py $<TARGET_FILE:farshore> $<TARGET_FILE:stop_at>)
add_test(NAME integration_reconcile COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/reconcile.py $<TARGET_FILE:farshore> $<TARGET_FILE:stop_at>)
add_test(NAME integration_second COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/second.py $<TARGET_FILE:farshore>)
# It takes minutes: two disasters, one after the other.
set_tests_properties(integration_second PROPERTIES
                     LABELS "integration;slow;not-tsan;not-asan" TIMEOUT 1200 SKIP_RETURN_CODE 77)
add_test(NAME integration_switchover COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/switchover.py $<TARGET_FILE:farshore> $<TARGET_FILE:stop_at>)
add_test(NAME integration_lab COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/test_lab.py $<TARGET_FILE:farshore> lab)
# The full cut plays every row with every server, and kills a run at each line of its journal.
set_tests_properties(integration_failover integration_switchover PROPERTIES
                     LABELS "integration;not-tsan;not-asan" TIMEOUT 9000 SKIP_RETURN_CODE 77)
set_tests_properties(integration_flip integration_reconcile PROPERTIES
                     LABELS "integration;not-tsan;not-asan" TIMEOUT 3600 SKIP_RETURN_CODE 77)
set_tests_properties(integration_matrix integration_logins integration_check
                     integration_writes integration_probes integration_observer integration_told
                     integration_lab
                     PROPERTIES
                     LABELS integration TIMEOUT 1200 SKIP_RETURN_CODE 77)
set_tests_properties(integration_leaders PROPERTIES
                     LABELS "integration;not-tsan;not-asan" TIMEOUT 1200 SKIP_RETURN_CODE 77)
# The full cut plays them ten times.
set_tests_properties(integration_returns integration_rescues PROPERTIES
                     LABELS integration TIMEOUT 3600 SKIP_RETURN_CODE 77)
set_tests_properties(integration_return PROPERTIES
                     LABELS "integration;not-tsan;not-asan" TIMEOUT 3600 SKIP_RETURN_CODE 77)
# Half an hour of a wallboard, and ten minutes of consoles in use.
add_test(NAME integration_wall COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/wall.py $<TARGET_FILE:farshore>)
add_test(NAME integration_frames COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/frames.py $<TARGET_FILE:farshore>)
set_tests_properties(integration_wall integration_frames PROPERTIES
                     LABELS "integration;slow;not-tsan;not-asan" TIMEOUT 3600 SKIP_RETURN_CODE 77)
# The full cut plays every row with every server, some of them ten times.
set_tests_properties(integration_situations PROPERTIES
                     LABELS integration TIMEOUT 9000 SKIP_RETURN_CODE 77)
# How long each takes in the fast cut, in seconds, so that the longest begin.
function(fs_cost seconds)
    foreach(name IN LISTS ARGN)
        set_tests_properties(integration_${name} PROPERTIES COST ${seconds})
    endforeach()
endfunction()
fs_cost(200 situations)
fs_cost(140 check matrix observer returns rescues)
fs_cost(160 flip)
fs_cost(90 failover writes)
fs_cost(100 lab reconcile return)
fs_cost(60 dns_observed feed told)
fs_cost(35 actions probes recipes)
fs_cost(15 conn copies dns_answers hear_plan logins runs)

# A sanitizer wants each path through the program once, whatever the servers do meanwhile: memory is looked after in
# those that decode, record and act, threads where several are at work. scripts/test --full runs all under both.
set_property(TEST integration_check integration_copies integration_lab integration_logins integration_matrix integration_probes
                  integration_recipes integration_rescues integration_return integration_returns integration_runs
             APPEND PROPERTY LABELS not-tsan)
set_property(TEST integration_actions integration_conn integration_feed integration_lab integration_matrix
                  integration_observer integration_probes integration_returns integration_situations integration_told
                  integration_writes
             APPEND PROPERTY LABELS not-asan)
# Their rows say when what is seen, and have two labs side by side: beside others they judge the machine.
set_tests_properties(integration_situations integration_matrix PROPERTIES RUN_SERIAL ON)

# Operator mode, several accounts, and the first use of a deployment.
add_test(NAME integration_check_accounts COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/check_accounts.py $<TARGET_FILE:farshore>)
set_tests_properties(integration_check_accounts PROPERTIES
                     LABELS "integration;not-tsan;not-asan" TIMEOUT 900 SKIP_RETURN_CODE 77 COST 50)
add_test(NAME integration_discover COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/discover.py $<TARGET_FILE:farshore>)
set_tests_properties(integration_discover PROPERTIES
                     LABELS "integration;not-tsan;not-asan" TIMEOUT 1200 SKIP_RETURN_CODE 77 COST 60)
add_test(NAME integration_accounts COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/accounts.py $<TARGET_FILE:farshore>)
set_tests_properties(integration_accounts PROPERTIES LABELS "integration;not-tsan" TIMEOUT 900 COST 60 SKIP_RETURN_CODE 77)
add_test(NAME integration_names COMMAND ${Python3_EXECUTABLE} -B
         ${CMAKE_CURRENT_SOURCE_DIR}/names.py $<TARGET_FILE:farshore> $<TARGET_FILE:stop_at>)
set_tests_properties(integration_names PROPERTIES
                     LABELS "integration;not-tsan;not-asan" TIMEOUT 1800 SKIP_RETURN_CODE 77 COST 150)
foreach(scene shutdown files crash)
    add_test(NAME integration_night_${scene} COMMAND ${Python3_EXECUTABLE} -B
             ${CMAKE_CURRENT_SOURCE_DIR}/night.py $<TARGET_FILE:farshore> ${scene})
    set_tests_properties(integration_night_${scene} PROPERTIES
                         LABELS "integration;not-tsan;not-asan" TIMEOUT 1200 SKIP_RETURN_CODE 77 COST 60)
endforeach()
set_tests_properties(integration_night_crash PROPERTIES LABELS "integration;slow;not-tsan;not-asan" COST 300)
foreach(scene create users)
    add_test(NAME integration_setup_${scene} COMMAND ${Python3_EXECUTABLE} -B
             ${CMAKE_CURRENT_SOURCE_DIR}/setup_command.py $<TARGET_FILE:farshore> ${scene})
    set_tests_properties(integration_setup_${scene} PROPERTIES
                         LABELS "integration;not-tsan;not-asan" TIMEOUT 900 SKIP_RETURN_CODE 77 COST 60)
endforeach()
