fs_module(cli
    USES drill console setup failover webhooks report replay session discovery
         connect config actions feeds lab record ui net core base
    LIBS EV::EV)

add_executable(farshore main.c)
target_link_libraries(farshore PRIVATE fs_cli)
set_target_properties(farshore PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
