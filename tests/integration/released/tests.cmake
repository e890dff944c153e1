fs_lab_test(released_continued continued.py RUNS farshore stop_at PARTS)
fs_lab_test(released_taken_over taken_over.py RUNS farshore PARTS)
