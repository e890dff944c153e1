fs_test(marked_streams ONE_THREAD SUPPORT core/large_world)
