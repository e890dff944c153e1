fs_lab_test(flip_health flip_health.py RUNS farshore stop_at)
fs_lab_test(sick_api sick_api.py RUNS farshore PARTS)
