fs_lab_test(keep_names reclaim.py RUNS farshore PARTS DEFAULT release:tails EXTENDED tsan:kinds)
fs_lab_test(keep_names_matrix matrix.py RUNS farshore PARTS)
fs_lab_test(keep_names_declaring declaring.py RUNS farshore stop_at DEFAULT release)
fs_lab_test(keep_names_move_copies move_copies.py RUNS farshore stop_at PARTS)
fs_lab_test(keep_names_move_declaring move_declaring.py RUNS farshore PARTS
            EXTENDED release:switchovers_of_one_replica@2.12 release:read_objects@2.12)
fs_lab_test(keep_names_bridge bridge.py RUNS farshore stop_at PARTS EXTENDED asan:faults)
fs_lab_test(keep_names_distance distance.py RUNS farshore)
fs_lab_test(keep_names_applications applications.py RUNS farshore PARTS)
