fs_lab_test(custom_steps steps.py RUNS farshore stop_at PARTS)
