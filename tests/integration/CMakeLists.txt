# Tests with real servers. Each folder lists its own in its .cmake files.
#
# fs_lab_test(NAME SCRIPT …) is the CTest test integration_NAME.
#   RUNS words…        the script's arguments; the name of a target stands for its file
#   PARTS              the script calls parts.select(), and scripts/test runs each part by itself
#   QUICK places…      where it runs in every tier. With --quick it gets only the newest nats-server and DNS servers.
#   DEFAULT places…    where it runs in CI. That tier has 55 minutes: add only what no other test covers.
#   EXTENDED places…   where else it runs with --extended. That tier also runs each part that no place names for the newest server.
#   FULL places…       where else it runs with --full
#   FULL_ONLY          the parts that no place names belong to the checklist before a release, and run alone
#   STATIC             it runs the static programs, and waits for their build
#   TIMEOUT seconds    default 900; under plain ctest this is for all parts together
#
# A place is BUILD[:PATTERN][@VERSION], such as asan:kill* or release:quick@2.12. The build is release, asan or tsan. The pattern
# selects parts, and the version is one of NATS_SERVERS in tests/runner/tiers.py, by default the newest.
# A new folder of tests needs a place in EXTENDED_PARTS there.
add_custom_target(lab_programs) # all that these tests need
set(FS_RUN ${CMAKE_CURRENT_SOURCE_DIR}/run CACHE INTERNAL "runs a Python test")

function(fs_add_script name script)
    set(command ${FS_RUN} ${CMAKE_CURRENT_LIST_DIR}/${script})
    foreach(word IN LISTS ARGN)
        if(TARGET ${word})
            add_dependencies(lab_programs ${word})
            set(word $<TARGET_FILE:${word}>)
        endif()
        list(APPEND command ${word})
    endforeach()
    add_test(NAME ${name} COMMAND ${command})
endfunction()

function(fs_lab_test name script)
    cmake_parse_arguments(T "PARTS;FULL_ONLY;STATIC" "TIMEOUT" "RUNS;QUICK;DEFAULT;EXTENDED;FULL" ${ARGN})
    get_filename_component(kind ${CMAKE_CURRENT_SOURCE_DIR} NAME)
    list(TRANSFORM T_QUICK PREPEND quick=)
    list(TRANSFORM T_DEFAULT PREPEND default=)
    list(TRANSFORM T_EXTENDED PREPEND extended=)
    list(TRANSFORM T_FULL PREPEND full=)
    get_filename_component(folder ${CMAKE_CURRENT_LIST_DIR} NAME)
    get_filename_component(file ${CMAKE_CURRENT_LIST_FILE} NAME_WE)
    set(labels ${kind} list=${folder}/${file} ${T_QUICK} ${T_DEFAULT} ${T_EXTENDED} ${T_FULL})
    if(T_FULL_ONLY)
        list(APPEND labels rest=full)
    else()
        list(APPEND labels rest=extended)
    endif()
    if(T_PARTS)
        list(APPEND labels parts)
    endif()
    if(T_STATIC)
        list(APPEND labels needs-static)
    endif()
    if(NOT T_TIMEOUT)
        set(T_TIMEOUT 900)
    endif()
    fs_add_script(${kind}_${name} ${script} ${T_RUNS})
    set_tests_properties(${kind}_${name} PROPERTIES LABELS "${labels}" TIMEOUT ${T_TIMEOUT} SKIP_RETURN_CODE 77)
endfunction()

# fs_script_test(NAME SCRIPT words…): a Python test without servers, which runs in every tier. If it names a target, it also runs under ASan.
function(fs_script_test name script)
    fs_add_script(${name} ${script} ${ARGN})
    set(labels unit not-tsan)
    if(NOT ARGN)
        list(APPEND labels not-asan)
    endif()
    set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT 600)
endfunction()

# fs_lab_program(NAME libraries…): a C program that a script runs.
function(fs_lab_program name)
    add_executable(${name} ${CMAKE_CURRENT_LIST_DIR}/${name}.c)
    target_link_libraries(${name} PRIVATE fs_flags ${ARGN})
endfunction()

add_library(stop_at MODULE support/stop_at.c) # preloaded into `farshore run`
target_compile_definitions(stop_at PRIVATE _GNU_SOURCE)
target_link_libraries(stop_at PRIVATE ${CMAKE_DL_LIBS})

file(GLOB lists CONFIGURE_DEPENDS */*.cmake)
foreach(list IN LISTS lists)
    include(${list})
endforeach()
