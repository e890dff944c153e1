fs_test(keeper WRAP api_read api_change journal_error nanosleep clock_mono_ns clock_suspended_ns
        api_route_to)
fs_test(run WRAP api_read api_change journal_outcome journal_end journal_value nanosleep
        clock_mono_ns)
fs_test(run_choice)
fs_test(run_consumers WRAP api_read api_change journal_outcome journal_end journal_value)
fs_test(run_copy)
fs_test(run_lifted WRAP api_read api_change journal_outcome journal_end journal_value nanosleep
        clock_mono_ns)
fs_test(run_look WRAP nanosleep clock_mono_ns)
fs_test(run_postponed WRAP api_read api_change journal_outcome journal_end journal_value nanosleep clock_mono_ns)
fs_test(run_graph)
fs_test(run_outcome)
fs_test(run_parallel WRAP journal_outcome journal_end journal_value)
fs_test(run_kube WRAP journal_outcome journal_end journal_value api_pass kube_call kube_context
        kube_server)
fs_test(run_pace WRAP api_delay_ns journal_outcome journal_end)
fs_test(run_slow WRAP api_read api_change api_stretch journal_outcome journal_end journal_value
        nanosleep clock_mono_ns)
fs_test(killed_plans SLOW_UNDER_ASAN SUPPORT actions/sim_run actions/sim_servers core/world ONE_THREAD
        WRAP api_read api_send api_change api_replace_stream api_route_to stream_reader_open stream_reader_next stream_reader_close
        stream_reader_count nanosleep clock_mono_ns step_copy_all step_save_conflicts step_purge_urgent_names
        copying_new copying_free copying_state journal_value)
