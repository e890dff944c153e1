fs_test(incident)
