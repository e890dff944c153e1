cmake_minimum_required(VERSION 4.4)
project(farshore VERSION 0.9.0 LANGUAGES C
        DESCRIPTION "Terminal console for two-region NATS failover")

set(FS_LEAST_GNU 16)
set(FS_LEAST_Clang 22)
if(CMAKE_C_COMPILER_VERSION VERSION_LESS "${FS_LEAST_${CMAKE_C_COMPILER_ID}}")
    message(FATAL_ERROR "farshore needs GCC ${FS_LEAST_GNU} or clang ${FS_LEAST_Clang}, but ${CMAKE_C_COMPILER} is "
                        "${CMAKE_C_COMPILER_VERSION}. Name another compiler in CC, and use an empty build folder.")
endif()

set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)

option(FS_WERROR "Treat warnings as errors" OFF)
option(FS_FUZZ "Build the libFuzzer targets (clang only)" OFF)
option(FS_STATIC "Link statically; scripts/static sets this, with its toolchain" OFF)
option(FS_TESTS "Build the tests" ON)
set(FS_SANITIZE "" CACHE STRING "Sanitizers, as in -fsanitize=: address,undefined or thread")
option(FS_COVERAGE "Instrument for gcov" OFF)

include(GNUInstallDirs)
include(Hardening)
include(Dependencies)
include(Module)

add_subdirectory(src)

if(FS_TESTS)
    enable_testing()
    add_subdirectory(tests)
endif()

include(Install)
