fs_test(orphan_snapshots)
fs_test(removal_log)
