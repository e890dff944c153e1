fs_lab_test(released_continued continued.py RUNS farshore stop_at PARTS)
