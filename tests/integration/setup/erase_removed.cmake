fs_lab_test(setup_erase_removed erase_removed.py RUNS farshore)
