# Work in flight: message schedules, and the positions of consumers.
fs_lab_test(keep_names_in_flight in_flight.py RUNS farshore PARTS)
