fs_lab_test(setup_twin twin.py RUNS farshore DEFAULT release)
