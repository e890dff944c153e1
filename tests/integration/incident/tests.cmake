fs_lab_test(incident incident.py RUNS farshore stop_at PARTS DEFAULT release:quick
            EXTENDED release:quick@2.10 release:quick@2.11 release:quick@2.12 release:quick@2.14 release:extra_server@2.10)
fs_script_test(incident_auditor audit_test.py)
