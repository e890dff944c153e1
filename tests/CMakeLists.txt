find_package(Python3 REQUIRED COMPONENTS Interpreter)

add_subdirectory(support)
add_subdirectory(unit)
add_subdirectory(lint)
add_subdirectory(bench)
add_subdirectory(fuzz)
add_subdirectory(integration)
add_subdirectory(e2e)
