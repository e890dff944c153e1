foreach(unit bus config_ask config_load config_parse config_reach config_show logins options plain_out secret sleep_watch
        table wall_config)
    fs_test(app_${unit} LABEL unit SOURCES test_${unit}.c USES app)
endforeach()
fs_test(app_plan_past LABEL unit SOURCES test_plan_past.c USES app actions)
fs_test(app_dns_records LABEL unit SOURCES test_dns_records.c USES app providers core)
target_link_options(app_dns_records PRIVATE -Wl,--wrap=provider_open)
fs_test(app_plan_form LABEL unit SOURCES test_plan_form.c ../core/plan_world.c ../core/world.c USES app ui core)
fs_test(app_session_told LABEL unit SOURCES test_session_told.c USES app core)
fs_test(app_session_dns LABEL unit SOURCES test_session_dns.c USES app feeds core LIBS EV::EV)
fs_test(app_running_end LABEL unit SOURCES test_running_end.c USES app actions LIBS EV::EV)
fs_test(app_markdown LABEL unit SOURCES test_markdown.c USES app)
fs_test(app_export_lines LABEL unit SOURCES test_export_lines.c world.c ../../dns_names.c USES app LIBS PkgConfig::CJSON)
fs_test(app_export_film ONE_THREAD LABEL unit SOURCES test_export_film.c story.c world.c ../../dns_names.c USES app LIBS PkgConfig::CJSON)
fs_test(app_export_calm ONE_THREAD LABEL unit TIMEOUT 180 SOURCES test_export_calm.c story.c world.c ../../dns_names.c USES app)
fs_test(app_review ONE_THREAD LABEL unit SOURCES test_review.c story.c world.c ../../dns_names.c USES app)
fs_test(app_verdict_events LABEL unit SOURCES test_verdict_events.c USES app core)
fs_test(app_past_difference LABEL unit SOURCES test_past_difference.c world.c USES app core)
fs_test(app_past ONE_THREAD LABEL unit SOURCES test_past.c USES app record ui core LIBS record_world)
target_compile_definitions(app_past PRIVATE FARSHORE_VERSION="${PROJECT_VERSION}")
fs_test(app_past_strip ONE_THREAD LABEL unit SOURCES test_past_strip.c USES app record ui core LIBS record_world)
fs_test(app_verify_screens ONE_THREAD LABEL unit TIMEOUT 180 SOURCES test_verify_screens.c USES app record ui core base
        LIBS record_world)
target_compile_definitions(app_verify_screens PRIVATE FARSHORE_VERSION="${PROJECT_VERSION}")
fs_test(app_status LABEL golden SOURCES test_status.c world.c ../../dns_names.c USES app LIBS PkgConfig::CJSON)
target_compile_definitions(app_status PRIVATE
    FS_GOLDEN_DIR="${CMAKE_SOURCE_DIR}/tests/golden/status")
fs_test(app_check LABEL golden SOURCES test_check.c world.c USES app LIBS PkgConfig::CJSON)
target_compile_definitions(app_check PRIVATE
    FS_GOLDEN_DIR="${CMAKE_SOURCE_DIR}/tests/golden/check")
fs_test(app_plan_out LABEL golden SOURCES test_plan_out.c ../core/dns_world.c ../core/plan_world.c ../core/world.c USES app core
        LIBS PkgConfig::CJSON)
target_compile_definitions(app_plan_out PRIVATE
    FS_GOLDEN_DIR="${CMAKE_SOURCE_DIR}/tests/golden/plan")
fs_test(app_drill LABEL golden SOURCES test_drill.c ../ui/golden.c USES app LIBS PkgConfig::CJSON)
target_compile_definitions(app_drill PRIVATE FS_GOLDEN_DIR="${CMAKE_SOURCE_DIR}/tests/golden/drill")
fs_test(app_run_form LABEL golden SOURCES test_run_form.c ../ui/frame.c ../ui/golden.c ../ui/world.c USES app ui core base
        LIBS PkgConfig::UTF8PROC)
target_compile_definitions(app_run_form PRIVATE FS_GOLDEN_DIR="${CMAKE_SOURCE_DIR}/tests/golden/ui")
fs_test(app_export LABEL golden SOURCES test_export.c story.c world.c ../../dns_names.c USES app LIBS PkgConfig::CJSON)
target_compile_definitions(app_export PRIVATE
    FS_GOLDEN_DIR="${CMAKE_SOURCE_DIR}/tests/golden/export")

# A real incident, exported and read by the programs that it is made for.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME app_export_fixture COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/export_fixture.py
         $<TARGET_FILE:farshore> ${CMAKE_SOURCE_DIR}/tests/fixtures/recordings/rg1-killed.frec)
set_tests_properties(app_export_fixture PROPERTIES LABELS golden TIMEOUT 600)
foreach(unit config_check discovery)
    fs_test(app_${unit} LABEL unit SOURCES test_${unit}.c USES app)
endforeach()
fs_test(app_plan_command LABEL unit SOURCES test_plan_command.c USES app ui core base)
fs_test(app_run_skips LABEL unit SOURCES test_run_skips.c USES app ui core base)
fs_test(app_plan_unprepared LABEL golden
        SOURCES test_plan_unprepared.c ../core/unseen_world.c ../core/plan_world.c ../core/world.c USES app core)
target_compile_definitions(app_plan_unprepared PRIVATE FS_GOLDEN_DIR="${CMAKE_SOURCE_DIR}/tests/golden/plan")
fs_test(app_plan_past_heirs LABEL unit
        SOURCES test_plan_past_heirs.c ../core/unseen_world.c ../core/plan_world.c ../core/world.c USES app actions core)
fs_test(app_login LABEL unit SOURCES test_login.c USES app)
fs_test(app_setup LABEL unit SOURCES test_setup.c USES app)
