fs_test(test_core_stream_ref LABEL unit SOURCES test_stream_ref.c USES core base)
