# fs_module(NAME USES … LIBS …): one static library of every C file in and below the folder, except
# main.c. USES names modules below it; tests/lint/layers.py holds the includes to the same order.
function(fs_module name)
    cmake_parse_arguments(M "" "" "USES;LIBS" ${ARGN})
    file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.c)
    list(FILTER sources EXCLUDE REGEX "/main\\.c$")
    add_library(fs_${name} STATIC ${sources})
    target_include_directories(fs_${name} PUBLIC ${CMAKE_SOURCE_DIR}/src)
    target_link_libraries(fs_${name} PUBLIC fs_flags PRIVATE ${M_LIBS})
    foreach(used IN LISTS M_USES)
        target_link_libraries(fs_${name} PUBLIC fs_${used})
    endforeach()
endfunction()
