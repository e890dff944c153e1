fs_test(drill_journal)
