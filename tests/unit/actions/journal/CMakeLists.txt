fs_test(journal)
fs_test(journal_kill)
fs_test(journal_sync WRAP fdatasync)
