fs_lab_test(transfer transfer.py RUNS farshore)
