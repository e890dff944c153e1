fs_module(cli
    USES drill console gate setup failover webhooks report replay session discovery
         connect config actions feeds lab record store ui net core base
    LIBS EV::EV)

# farshore-lab is farshore plus the code that runs a lab; see lab/lab_program.h.
foreach(program farshore farshore-lab)
    add_executable(${program} main.c)
    target_link_libraries(${program} PRIVATE fs_cli)
    set_target_properties(${program} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
endforeach()
target_compile_definitions(farshore-lab PRIVATE FARSHORE_LAB_PROGRAM)
add_dependencies(farshore farshore-lab)
