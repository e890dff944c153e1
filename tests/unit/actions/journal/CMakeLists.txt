fs_test(journal)
fs_test(journal_kill)
