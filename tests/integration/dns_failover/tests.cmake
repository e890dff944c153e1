fs_lab_test(flip_health flip_health.py RUNS farshore stop_at)
