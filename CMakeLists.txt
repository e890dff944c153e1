cmake_minimum_required(VERSION 3.25)
project(farshore VERSION 0.8.0 LANGUAGES C
        DESCRIPTION "Terminal console for two-region NATS failover")

set(CMAKE_C_STANDARD 11)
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
