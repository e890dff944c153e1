fs_lab_test(setup_observer_rights observer_rights.py RUNS farshore)
