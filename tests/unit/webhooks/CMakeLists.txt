fs_test(outbox ONE_THREAD)
fs_test(payload ONE_THREAD)
fs_test(tracker ONE_THREAD)
