find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)

# Each build links some 600 test programs, which mold does fastest. The shipped programs keep the default linker.
include(CheckLinkerFlag)
check_linker_flag(C -fuse-ld=mold FS_HAS_MOLD)
if(FS_HAS_MOLD)
    add_link_options(-fuse-ld=mold LINKER:--no-threads)
endif()

add_subdirectory(support)
add_subdirectory(bench)

# The tests' own code compiles in half the time without optimization. They link the libraries that are shipped.
set(CMAKE_C_FLAGS_RELEASE -DNDEBUG)
add_subdirectory(unit)
add_subdirectory(compat)
add_subdirectory(lint)
add_subdirectory(fuzz)
add_subdirectory(integration)
add_subdirectory(e2e)
