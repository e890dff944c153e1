fs_lab_test(setup_orphans orphans.py RUNS farshore PARTS DEFAULT release:taken_jobs EXTENDED release:recreated@2.12)
