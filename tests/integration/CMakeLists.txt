# Tests with real servers: one fs_lab_test() each, in the folder of its subject.
#
# fs_lab_test(NAME SCRIPT SECONDS …) is the CTest test integration_NAME. SECONDS is how long it takes in
# the fast cut (of a test with PARTS, its longest part), so that the longest can start first.
#   RUNS words…        the script's arguments; the name of a target stands for its file
#   PARTS              the script calls parts.select(), and scripts/test runs each part by itself
#   DEFAULT builds…    where it runs in the default tier: release, asan or tsan. BUILD:PATTERN runs only
#                      the parts that match. That tier has 15 minutes: add only what no other test covers.
#                      CPU time is the limit: a lab with a workload takes up to a whole core.
#   EXTENDED builds…   where else it runs with --extended, besides release
#   FULL_ONLY          it runs only with --full, which runs every test in all three builds
#   HEAVY patterns…    parts that take the whole machine with --full, which therefore runs them alone
#   TIMEOUT seconds    default 1200; under plain ctest this is for all parts together
add_custom_target(lab_programs) # all that these tests need

function(fs_lab_test name script seconds)
    cmake_parse_arguments(T "PARTS;FULL_ONLY" "TIMEOUT" "RUNS;DEFAULT;EXTENDED;HEAVY" ${ARGN})
    get_filename_component(kind ${CMAKE_CURRENT_SOURCE_DIR} NAME)
    set(command ${CMAKE_SOURCE_DIR}/tests/integration/run ${CMAKE_CURRENT_SOURCE_DIR}/${script})
    foreach(word IN LISTS T_RUNS)
        if(TARGET ${word})
            add_dependencies(lab_programs ${word})
            set(word $<TARGET_FILE:${word}>)
        endif()
        list(APPEND command ${word})
    endforeach()
    if(NOT T_FULL_ONLY)
        list(APPEND T_EXTENDED release)
    endif()
    list(TRANSFORM T_DEFAULT PREPEND default=)
    list(TRANSFORM T_EXTENDED PREPEND extended=)
    list(TRANSFORM T_HEAVY PREPEND heavy=)
    set(labels ${kind} ${T_DEFAULT} ${T_EXTENDED} ${T_HEAVY})
    if(T_PARTS)
        list(APPEND labels parts)
    endif()
    if(NOT T_TIMEOUT)
        set(T_TIMEOUT 1200)
    endif()
    add_test(NAME ${kind}_${name} COMMAND ${command})
    set_tests_properties(${kind}_${name} PROPERTIES
                         LABELS "${labels}" COST ${seconds} TIMEOUT ${T_TIMEOUT} SKIP_RETURN_CODE 77)
endfunction()

# fs_lab_program(FOLDER/NAME libraries…): a C program that a script runs.
function(fs_lab_program path)
    get_filename_component(name ${path} NAME)
    add_executable(${name} ${path}.c)
    target_link_libraries(${name} PRIVATE fs_flags ${ARGN})
endfunction()

fs_lab_program(actions/hear_plan fs_cli)
fs_lab_program(actions/test_actions fs_actions)
fs_lab_program(actions/test_copy fs_actions)
fs_lab_program(actions/test_recipe fs_actions)
fs_lab_program(actions/test_run fs_actions)
fs_lab_program(dns/dns_watch fs_cli EV::EV)
fs_lab_program(dns/read_records fs_connect)
fs_lab_program(dns/test_provider fs_providers PkgConfig::CJSON)
fs_lab_program(kubernetes/kube_request fs_net EV::EV)
fs_lab_program(kubernetes/kube_events fs_session EV::EV)
fs_lab_program(monitoring/probe_watch fs_cli EV::EV)
fs_lab_program(monitoring/test_conn fs_net)
fs_lab_program(monitoring/test_feed fs_feeds EV::EV)
fs_lab_program(monitoring/write_watch fs_cli)

add_library(stop_at MODULE support/stop_at.c) # preloaded into `farshore run`
target_compile_definitions(stop_at PRIVATE _GNU_SOURCE)
target_link_libraries(stop_at PRIVATE ${CMAKE_DL_LIBS})

fs_lab_test(alerts monitoring/alerts.py 15)
fs_lab_test(conn monitoring/conn.py 15 RUNS test_conn DEFAULT release EXTENDED tsan)
fs_lab_test(early_start monitoring/early_start.py 90 RUNS farshore EXTENDED tsan)
fs_lab_test(feed monitoring/feed.py 60 RUNS test_feed feed_watch standin DEFAULT tsan)
fs_lab_test(logins monitoring/logins.py 85 RUNS farshore DEFAULT release EXTENDED asan tsan)
fs_lab_test(matrix monitoring/matrix.py 60 RUNS farshore PARTS HEAVY way-* TIMEOUT 3600)
fs_lab_test(notifications monitoring/notifications.py 170 RUNS farshore stop_at)
fs_lab_test(observer monitoring/observer.py 100 RUNS farshore PARTS EXTENDED tsan)
fs_lab_test(probes monitoring/probes.py 35 RUNS farshore probe_watch DEFAULT release)
fs_lab_test(scrape monitoring/scrape.py 50 RUNS farshore)
fs_lab_test(causes keep_names/causes.py 60 RUNS farshore PARTS)
fs_lab_test(told monitoring/told.py 60 RUNS farshore PARTS DEFAULT tsan)
fs_lab_test(wall_story monitoring/wall_story.py 60 RUNS farshore PARTS DEFAULT release:password)
fs_lab_test(writes monitoring/writes.py 90 RUNS farshore write_watch PARTS EXTENDED tsan)
fs_lab_test(transfer transfer/transfer.py 200 RUNS farshore PARTS TIMEOUT 2400)
fs_lab_test(frames monitoring/frames.py 600 RUNS farshore FULL_ONLY TIMEOUT 3600)
fs_lab_test(wall monitoring/wall.py 1800 RUNS farshore FULL_ONLY TIMEOUT 3600)

fs_lab_test(kube_set_up kubernetes/set_up.py 15 RUNS farshore EXTENDED asan)
fs_lab_test(kube_steps kubernetes/steps.py 70 RUNS farshore stop_at PARTS DEFAULT release:faults)
fs_lab_test(kube_moves kubernetes/moves.py 90 RUNS farshore stop_at PARTS DEFAULT release:failover-* TIMEOUT 2400)
fs_lab_test(kube_client kubernetes/client.py 20 RUNS kube_request DEFAULT asan EXTENDED tsan)

fs_lab_test(kube_feed kubernetes/feed.py 90 RUNS farshore kube_events DEFAULT asan EXTENDED tsan)
fs_lab_test(kube_plans kubernetes/plans.py 90 RUNS farshore EXTENDED asan tsan)

fs_lab_test(situations situations/situations.py 200 RUNS farshore PARTS EXTENDED tsan HEAVY loss-2000-* TIMEOUT 9000)

fs_lab_test(actions actions/actions.py 35 RUNS test_actions DEFAULT release EXTENDED tsan)
fs_lab_test(copies actions/copies.py 15 RUNS test_copy DEFAULT asan)
fs_lab_test(hear_plan actions/hear_plan.py 5 RUNS hear_plan DEFAULT asan EXTENDED tsan)
fs_lab_test(leaders actions/leaders.py 55 RUNS farshore PARTS)
fs_lab_test(recipes actions/recipes.py 35 RUNS test_recipe DEFAULT asan)
fs_lab_test(runs actions/runs.py 15 RUNS test_run DEFAULT asan)

fs_lab_test(accounts failover/accounts.py 60 RUNS farshore DEFAULT asan)
fs_lab_test(failover failover/failover.py 70 RUNS farshore stop_at PARTS DEFAULT release:kill-* TIMEOUT 9000)
fs_lab_test(names failover/names.py 150 RUNS farshore stop_at PARTS DEFAULT release:oldest TIMEOUT 1800)
fs_lab_test(night_files failover/night.py 60 RUNS farshore files)
fs_lab_test(night_shutdown failover/night.py 60 RUNS farshore shutdown DEFAULT release)
fs_lab_test(night_crash failover/night.py 300 RUNS farshore crash FULL_ONLY)
fs_lab_test(rescues failover/rescues.py 70 RUNS farshore PARTS EXTENDED asan TIMEOUT 3600)
fs_lab_test(returns failover/returns.py 110 RUNS farshore PARTS TIMEOUT 3600)
fs_lab_test(watchdog_stop failover/watchdog_stop.py 40 RUNS farshore stop_at)
fs_lab_test(second failover/second.py 150 RUNS farshore PARTS FULL_ONLY)

fs_lab_test(custom_steps custom_steps/steps.py 240 RUNS farshore stop_at PARTS TIMEOUT 1800)

fs_lab_test(reconcile failback/reconcile.py 110 RUNS farshore stop_at PARTS TIMEOUT 3600)
fs_lab_test(return failback/return_.py 130 RUNS farshore PARTS DEFAULT asan HEAVY loaded-* 200-streams-* TIMEOUT 3600)
fs_lab_test(switchover failback/switchover.py 100 RUNS farshore stop_at PARTS DEFAULT release HEAVY load-* TIMEOUT 9000)

fs_lab_test(keep_names keep_names/reclaim.py 150 RUNS farshore PARTS DEFAULT release:applications release:tail TIMEOUT 3600)
fs_lab_test(keep_names_matrix keep_names/matrix.py 200 RUNS farshore PARTS DEFAULT release:quick HEAVY seed-* TIMEOUT 9000)
fs_lab_test(keep_names_second_faults keep_names/second_faults.py 150 RUNS farshore stop_at PARTS DEFAULT release:quick TIMEOUT 9000)
fs_lab_test(keep_names_takeover keep_names/takeover.py 250 RUNS farshore stop_at PARTS TIMEOUT 9000)
fs_lab_test(keep_names_interrupted keep_names/interrupted.py 250 RUNS farshore stop_at PARTS TIMEOUT 3600)
fs_lab_test(keep_names_fan_in keep_names/fan_in.py 180 RUNS farshore PARTS TIMEOUT 1800)
fs_lab_test(keep_names_move keep_names/move.py 210 RUNS farshore PARTS TIMEOUT 3600)
fs_lab_test(keep_names_gate keep_names/gate.py 70 RUNS farshore PARTS DEFAULT asan:kept_names)
fs_lab_test(keep_names_retire keep_names/retire.py 300 RUNS farshore PARTS TIMEOUT 3600)
fs_lab_test(keep_names_repair keep_names/repair.py 240 RUNS farshore PARTS TIMEOUT 1800)
fs_lab_test(keep_names_alarms keep_names/alarms.py 180 RUNS farshore PARTS)
fs_lab_test(keep_names_empty keep_names/empty.py 180 RUNS farshore stop_at PARTS TIMEOUT 1800)
fs_lab_test(keep_names_restored keep_names/restored.py 150 RUNS farshore PARTS TIMEOUT 1800)
fs_lab_test(keep_names_clients keep_names/clients.py 330 RUNS farshore TIMEOUT 1800)
fs_lab_test(keep_names_consumers keep_names/consumers.py 90 RUNS farshore)
fs_lab_test(keep_names_gate_tags keep_names/gate_tags.py 45 RUNS farshore)
fs_lab_test(keep_names_gate_export keep_names/gate_export.py 30 RUNS farshore PARTS)

fs_lab_test(check_flip dns/check_flip.py 40 RUNS farshore EXTENDED asan tsan)
fs_lab_test(aws_credentials dns/aws_credentials.py 10 RUNS read_records DEFAULT asan)
fs_lab_test(proxies dns/proxies.py 5 RUNS read_records DEFAULT asan)
fs_lab_test(dns_answers dns/dns_answers.py 15)
fs_lab_test(dns_observed dns/dns_observed.py 60 RUNS dns_watch DEFAULT asan)
fs_lab_test(flip_arc dns/flip_arc.py 80 RUNS farshore stop_at TIMEOUT 900)
fs_lab_test(flip dns/flip.py 80 RUNS farshore stop_at PARTS DEFAULT release:flip-* TIMEOUT 3600)
fs_lab_test(flip_interrupted dns/flip_interrupted.py 40 RUNS farshore stop_at)
fs_lab_test(flip_unseen dns/flip_unseen.py 40 RUNS farshore stop_at PARTS)
fs_lab_test(flip_exec dns/flip_exec.py 40 RUNS farshore stop_at PARTS)
fs_lab_test(flip_back dns/flip_back.py 240 RUNS farshore stop_at)
fs_lab_test(providers dns/provider.py 1 RUNS test_provider DEFAULT asan EXTENDED tsan)
fs_lab_test(route53_moto dns/route53_moto.py 40 RUNS test_provider)
# One suite for all providers: a new one needs only its dns/provider_TYPE.py.
file(GLOB provider_files RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/dns CONFIGURE_DEPENDS dns/provider_*.py)
list(REMOVE_ITEM provider_files provider_row.py)
list(FILTER provider_files EXCLUDE REGEX "^provider_exec_") # the programs in examples/dns
fs_lab_test(example_az dns/provider.py 30 RUNS test_provider exec_az)
fs_lab_test(example_gcloud dns/provider.py 30 RUNS test_provider exec_gcloud)
foreach(file IN LISTS provider_files)
    string(REGEX REPLACE "^provider_(.*)\\.py$" "\\1" type ${file})
    fs_lab_test(provider_${type} dns/provider.py 40 RUNS test_provider ${type} DEFAULT asan EXTENDED tsan)
endforeach()

fs_lab_test(busy_origin setup/busy_origin.py 20 RUNS farshore)
fs_lab_test(check setup/check.py 140 RUNS farshore PARTS EXTENDED asan)
fs_lab_test(check_accounts setup/check_accounts.py 50 RUNS farshore DEFAULT release)
fs_lab_test(discover setup/discover.py 60 RUNS farshore DEFAULT release)
fs_lab_test(setup_create setup/setup_command.py 60 RUNS farshore create DEFAULT release)
fs_lab_test(setup_users setup/setup_command.py 70 RUNS farshore users)
fs_lab_test(setup_users_names setup/setup_command.py 85 RUNS farshore names)
fs_lab_test(setup_tiers setup/tiers.py 60 RUNS farshore)
fs_lab_test(setup_tail_mirrors setup/tail_mirrors.py 35 RUNS farshore)

fs_lab_test(consumers deployments/consumers.py 90 RUNS farshore PARTS)
fs_lab_test(consumers_many_streams deployments/consumers_many_streams.py 90 RUNS farshore PARTS)
fs_lab_test(inventory deployments/inventory.py 60 RUNS farshore PARTS DEFAULT release:every_kind*)
fs_lab_test(random_streams deployments/random_streams.py 120 RUNS farshore core_fate_property PARTS FULL_ONLY)
fs_lab_test(topologies deployments/topologies.py 60 RUNS farshore PARTS)
fs_lab_test(virtual_streams deployments/virtual_streams.py 80 RUNS farshore PARTS)
fs_lab_test(connections deployments/connections.py 30 RUNS farshore PARTS)
fs_lab_test(limits deployments/limits.py 30 RUNS farshore PARTS)
fs_lab_test(login_kinds deployments/logins.py 30 RUNS farshore PARTS)
fs_lab_test(no_system_account deployments/no_system_account.py 120 RUNS farshore PARTS)
fs_lab_test(approval failover/approval.py 60 RUNS farshore PARTS EXTENDED asan tsan)
fs_lab_test(approval_console failover/approval_console.py 80 RUNS farshore PARTS EXTENDED asan tsan)
fs_lab_test(permissions setup/permissions.py 120 RUNS farshore PARTS)
fs_lab_test(canary drills/canary.py 240 RUNS farshore stop_at PARTS)
fs_lab_test(keep_names_rehearsal keep_names/rehearsal.py 200 RUNS farshore)
fs_lab_test(waivers deployments/waivers.py 40 RUNS farshore stop_at PARTS)

fs_lab_test(lab lab/test_lab.py 80 RUNS farshore lab PARTS)
fs_lab_test(lab_gate lab/test_gate.py 60 RUNS farshore)
fs_lab_test(lab_apps lab/test_apps.py 40 RUNS farshore PARTS)
fs_lab_test(lab_domains lab/test_domains.py 65 RUNS farshore PARTS)
fs_lab_test(lab_domain_drills lab/test_domain_drills.py 90 RUNS farshore PARTS DEFAULT release:quick)
fs_lab_test(kube_operators kubernetes/operators.py 400 RUNS farshore real PARTS FULL_ONLY HEAVY * TIMEOUT 3600)
fs_lab_test(kube_secrets_stand_in kubernetes/operators.py 60 RUNS farshore stand-in)
fs_lab_test(lab_kubernetes lab/test_kubernetes.py 60 RUNS farshore PARTS DEFAULT release:region release:script EXTENDED asan:region)

# Installation does not depend on the sanitizers, so these tests exist only in the plain builds.
if(NOT FS_SANITIZE)
    fs_lab_test(bare_roots install/bare_roots.py 600 PARTS FULL_ONLY HEAVY * TIMEOUT 5400)
    add_test(NAME installed_files COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run
             ${CMAKE_CURRENT_SOURCE_DIR}/install/installed_files.py ${CMAKE_COMMAND} ${CMAKE_BINARY_DIR})
    set_tests_properties(installed_files PROPERTIES LABELS unit TIMEOUT 120)
endif()

# The recorded situations need no servers, and do not depend on this machine's speed: the time limits of the full cut apply.
add_test(NAME recorded_situations COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run
         ${CMAKE_CURRENT_SOURCE_DIR}/situations/replay_situations.py $<TARGET_FILE:farshore>)
set_tests_properties(recorded_situations PROPERTIES LABELS "golden;not-tsan" TIMEOUT 600 ENVIRONMENT FARSHORE_TEST_CUT=full)

# ---- JetStream domains ----
fs_lab_test(domains_readiness domains/readiness.py 90 RUNS farshore PARTS)
fs_lab_test(domains_verdict domains/verdict.py 70 RUNS farshore PARTS)
fs_lab_test(domains_writers domains/writers.py 70 RUNS farshore PARTS)
fs_lab_test(domains_failover domains/failover.py 120 RUNS farshore stop_at PARTS)
fs_lab_test(domains_failback domains/failback.py 120 RUNS farshore stop_at PARTS)
fs_lab_test(domains_copies domains/copies.py 70 RUNS farshore PARTS)
fs_lab_test(domains_lock domains/lock.py 70 RUNS farshore stop_at PARTS)
fs_lab_test(domains_setup domains/setup.py 70 RUNS farshore PARTS)
fs_lab_test(domains_matrix domains/generated.py 400 RUNS farshore PARTS TIMEOUT 7200)
