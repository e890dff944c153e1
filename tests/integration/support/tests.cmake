fs_script_test(harness_rules rules_test.py)
