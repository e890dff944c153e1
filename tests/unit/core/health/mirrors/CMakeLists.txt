fs_test(hold_keeper)
fs_test(job_audit)
fs_test(orphans SUPPORT core/names_world core/world)
