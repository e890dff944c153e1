# Unit tests are laid out like src/: tests/unit/core/plan tests src/core/plan.
#
# fs_test(NAME …) builds test_NAME.c of the current folder as the cmocka program and CTest test
# MODULE_NAME, linked with the folder's module and all that the module uses.
#   SUPPORT files…    files of tests/support, without ".c"
#   USES modules…     further modules
#   LIBS libraries…
#   WRAP functions…   functions that the test replaces with __wrap_FUNCTION
#   GOLDEN FOLDER     FS_GOLDEN_DIR is tests/golden/FOLDER, and the label is golden instead of unit
#   CORPUS FOLDER     FS_CORPUS is tests/fuzz/corpus/FOLDER
#   FIXTURES, DOCS    define FS_FIXTURES and FS_DOCS
#   ONE_THREAD        the test has nothing for ThreadSanitizer
#   SLOW_UNDER_ASAN   the default tier runs it in the release build only
#   TIMEOUT seconds, ARGS arguments…
function(fs_test stem)
    cmake_parse_arguments(T "ONE_THREAD;SLOW_UNDER_ASAN;FIXTURES;DOCS" "TIMEOUT;GOLDEN;CORPUS"
                          "SUPPORT;USES;LIBS;WRAP;ARGS" ${ARGN})
    set(tests ${CMAKE_SOURCE_DIR}/tests)
    file(RELATIVE_PATH folder ${tests}/unit ${CMAKE_CURRENT_SOURCE_DIR})
    string(REGEX REPLACE "/.*" "" module ${folder})
    set(name ${module}_${stem})
    if(stem MATCHES "^${module}(_|$)")
        set(name ${stem})
    endif()

    add_executable(${name} test_${stem}.c)
    set_property(GLOBAL APPEND PROPERTY FS_UNIT_SOURCES ${CMAKE_CURRENT_SOURCE_DIR}/test_${stem}.c)
    foreach(file IN LISTS T_SUPPORT)
        if(file STREQUAL "ui/golden")
            target_sources(${name} PRIVATE ${tests}/support/ui/golden.c)
        else()
            string(REPLACE "/" "_" file ${file})
            target_link_libraries(${name} PRIVATE support_${file})
        endif()
    endforeach()
    set(modules ${module} ${T_USES})
    list(TRANSFORM modules PREPEND fs_ OUTPUT_VARIABLE libraries)
    list(TRANSFORM T_WRAP PREPEND "-Wl,--wrap=")
    target_link_libraries(${name} PRIVATE fs_test_flags ${T_LIBS} ${libraries})
    target_link_options(${name} PRIVATE ${T_WRAP})

    set(labels unit)
    if(T_GOLDEN)
        set(labels golden)
        target_compile_definitions(${name} PRIVATE FS_GOLDEN_DIR="${tests}/golden/${T_GOLDEN}")
    endif()
    if(T_CORPUS)
        target_compile_definitions(${name} PRIVATE FS_CORPUS="${tests}/fuzz/corpus/${T_CORPUS}")
    endif()
    if(T_FIXTURES)
        target_compile_definitions(${name} PRIVATE FS_FIXTURES="${tests}/fixtures")
    endif()
    if(T_DOCS)
        target_compile_definitions(${name} PRIVATE FS_DOCS="${CMAKE_SOURCE_DIR}/docs")
        list(APPEND labels docs) # it writes a page, so scripts/test --changed always runs it
    endif()
    # ThreadSanitizer has nothing to find where there is one thread, and is ten times as slow.
    list(REMOVE_ITEM modules base core ui)
    if(T_ONE_THREAD OR NOT modules)
        list(APPEND labels not-tsan)
    endif()
    # Those modules read no clock, so a long test of them can run on the time that labs leave.
    if(NOT modules)
        list(APPEND labels pure)
    endif()
    if(T_SLOW_UNDER_ASAN)
        list(APPEND labels slow-asan)
    endif()
    if(NOT T_TIMEOUT)
        set(T_TIMEOUT 60)
    endif()
    math(EXPR T_TIMEOUT "5 * ${T_TIMEOUT}") # they share the machine with labs
    add_test(NAME ${name} COMMAND ${name} ${T_ARGS})
    set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT ${T_TIMEOUT} SKIP_RETURN_CODE 77)
endfunction()

file(GLOB_RECURSE lists RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS CMakeLists.txt)
list(REMOVE_ITEM lists CMakeLists.txt)
foreach(list IN LISTS lists)
    get_filename_component(folder ${list} DIRECTORY)
    add_subdirectory(${folder})
endforeach()

# A test that no list names would never run.
file(GLOB_RECURSE unlisted CONFIGURE_DEPENDS test_*.c)
get_property(listed GLOBAL PROPERTY FS_UNIT_SOURCES)
list(REMOVE_ITEM unlisted ${listed})
if(unlisted)
    message(FATAL_ERROR "No fs_test() names ${unlisted}")
endif()
