fs_test(run_history)
fs_test(run_history_successors SUPPORT core/unseen_world core/plan_world core/world)
fs_test(session_dns LIBS EV::EV)
fs_test(session_remote_runs)
