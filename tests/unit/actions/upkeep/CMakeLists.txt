fs_test(orphan_snapshots)
