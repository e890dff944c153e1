fs_lab_test(setup_twin twin.py RUNS farshore DEFAULT release)
fs_lab_test(setup_twin_disturbed twin.py RUNS farshore 1 5 2)
