fs_lab_test(setup_orphans orphans.py RUNS farshore PARTS DEFAULT release:taken_jobs release:recreated EXTENDED release:recreated@2.12)
