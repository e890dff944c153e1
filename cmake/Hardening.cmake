# One interface target carries every warning, hardening and sanitizer flag; each module links it and adds none.
add_library(fs_flags INTERFACE)
target_compile_definitions(fs_flags INTERFACE _GNU_SOURCE)
target_include_directories(fs_flags INTERFACE ${CMAKE_SOURCE_DIR}/include)
target_compile_options(fs_flags INTERFACE
    -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wsign-conversion -Wformat=2 -Wundef
    -Wstrict-prototypes -Wmissing-prototypes -Wold-style-definition -Wpointer-arith
    -Wwrite-strings -Wcast-qual -Wvla -Wswitch-enum -Wnull-dereference -Wdouble-promotion
    -fno-common -fstack-protector-strong -fstack-clash-protection -fPIE)
# A failed assertion names its file from the root of the source, so that no program has a path of its builder.
target_compile_options(fs_flags INTERFACE -fmacro-prefix-map=${CMAKE_SOURCE_DIR}/=)
if(CMAKE_C_COMPILER_ID STREQUAL "GNU")
    target_compile_options(fs_flags INTERFACE -Wlogical-op -Wduplicated-cond -Wduplicated-branches)
    # An initializer zeroes the rest of a union and all padding, as with clang. Events and rows are copied whole.
    target_compile_options(fs_flags INTERFACE -fzero-init-padding-bits=all)
endif()
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    target_compile_options(fs_flags INTERFACE -fcf-protection)
elseif(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
    target_compile_options(fs_flags INTERFACE -mbranch-protection=standard)
endif()
if(FS_WERROR)
    target_compile_options(fs_flags INTERFACE -Werror)
endif()
# A sanitizer's report needs only line numbers. Full debug information would be copied into every test program.
if(FS_SANITIZE)
    target_compile_options(fs_flags INTERFACE -fsanitize=${FS_SANITIZE} -fno-omit-frame-pointer
                                              -fno-sanitize-recover=all -g1)
    target_link_options(fs_flags INTERFACE -fsanitize=${FS_SANITIZE})
else()
    # With the flags above and the linker's below, this is all of GCC's -fhardened, which clang lacks.
    string(APPEND CMAKE_C_FLAGS_RELEASE " -ftrivial-auto-var-init=zero")
    if(NOT FS_STATIC) # musl does not implement it
        string(APPEND CMAKE_C_FLAGS_RELEASE " -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3")
    endif()
endif()
# CMake's default, -O3, takes a fifth longer to compile.
string(REPLACE "-O3" "-O2" CMAKE_C_FLAGS_RELEASE "${CMAKE_C_FLAGS_RELEASE}")
if(FS_FUZZ)
    target_compile_options(fs_flags INTERFACE -fsanitize=fuzzer-no-link,address,undefined -g1)
    target_link_options(fs_flags INTERFACE -fsanitize=address,undefined)
endif()
if(FS_COVERAGE)
    target_compile_options(fs_flags INTERFACE --coverage -O0 -g)
    target_link_options(fs_flags INTERFACE --coverage)
endif()
target_link_options(fs_flags INTERFACE -Wl,-z,relro,-z,now,-z,noexecstack
                                       $<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-pie>)
if(FS_STATIC)
    # musl takes a thread's stack size from the program, and otherwise gives it 128 KB.
    target_link_options(fs_flags INTERFACE -Wl,-z,stack-size=8388608,--gc-sections,--build-id)
endif()
