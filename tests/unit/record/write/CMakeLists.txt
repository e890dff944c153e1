fs_test(recorder SLOW_UNDER_ASAN TIMEOUT 180 WRAP fdatasync LIBS record_world PkgConfig::ZSTD)
fs_test(retain TIMEOUT 180 LIBS record_world PkgConfig::ZSTD)

# Killed at random moments by record_kill.
add_executable(record_writer record_writer.c)
target_link_libraries(record_writer PRIVATE fs_flags fs_record)
