fs_lab_test(incident incident.py RUNS farshore stop_at PARTS DEFAULT release:quick release:switchover)
fs_script_test(incident_auditor audit_test.py)
