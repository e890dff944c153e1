# What unit tests share. Each file is compiled once, and a test names it in fs_test(… SUPPORT …).
add_library(fs_test_flags INTERFACE)
target_include_directories(fs_test_flags INTERFACE ${CMAKE_SOURCE_DIR}/tests ${CMAKE_SOURCE_DIR}/src)
target_link_libraries(fs_test_flags INTERFACE fs_flags PkgConfig::CMOCKA)

file(GLOB_RECURSE sources RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *.c)
# golden.c is compiled with each test's folder of goldens.
list(REMOVE_ITEM sources ui/golden.c record/world.c)
foreach(source IN LISTS sources)
    string(REGEX REPLACE "\\.c$" "" name ${source})
    string(REPLACE "/" "_" name ${name})
    add_library(support_${name} OBJECT ${source})
    target_link_libraries(support_${name} PRIVATE fs_test_flags)
endforeach()

# The reference deployment of tests/bench is what is recorded.
add_library(record_world STATIC record/world.c ../bench/reference.c ../bench/reference_replies.c)
target_link_libraries(record_world PUBLIC fs_test_flags fs_record m)
