fs_lab_test(reconcile reconcile.py RUNS farshore stop_at PARTS)
fs_lab_test(return return_.py RUNS farshore PARTS DEFAULT asan)
fs_lab_test(switchover switchover.py RUNS farshore stop_at PARTS DEFAULT release)
