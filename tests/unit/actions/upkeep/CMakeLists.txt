fs_test(orphan_snapshots)
fs_test(purged_subjects)
fs_test(removal_log)
fs_test(single_removals)
