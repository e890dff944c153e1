fs_test(replay ONE_THREAD LIBS record_world)
fs_test(replay_difference SUPPORT report/world)
fs_test(replay_strip ONE_THREAD LIBS record_world)
fs_test(verify_screens ONE_THREAD TIMEOUT 180 LIBS record_world)
