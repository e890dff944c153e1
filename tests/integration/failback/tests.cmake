fs_lab_test(reconcile reconcile.py RUNS farshore stop_at PARTS)
fs_lab_test(return return_.py RUNS farshore stop_at PARTS EXTENDED release:by_hand@2.9)
fs_lab_test(switchover switchover.py RUNS farshore stop_at PARTS)
