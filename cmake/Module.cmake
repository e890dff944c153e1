# fs_module(NAME USES … LIBS …): one static library of every C file in the folder except main.c.
# USES names modules below it; tests/lint holds the includes to the same table.
function(fs_module name)
    cmake_parse_arguments(M "" "" "USES;LIBS" ${ARGN})
    file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.c)
    list(FILTER sources EXCLUDE REGEX "/main\\.c$")
    add_library(fs_${name} STATIC ${sources})
    target_include_directories(fs_${name} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
    target_link_libraries(fs_${name} PUBLIC fs_flags PRIVATE ${M_LIBS})
    foreach(used IN LISTS M_USES)
        target_link_libraries(fs_${name} PUBLIC fs_${used})
    endforeach()
endfunction()
