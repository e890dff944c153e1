fs_lab_test(canary canary.py RUNS farshore stop_at PARTS DEFAULT release:keeps_names)
