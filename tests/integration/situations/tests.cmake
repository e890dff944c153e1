fs_lab_program(replay_status fs_report)
fs_script_test(recorded_situations replay_situations.py replay_status)
set_property(TEST recorded_situations APPEND PROPERTY LABELS pure slow-asan)
fs_lab_test(situations situations.py RUNS farshore PARTS EXTENDED release:outages@2.9)
