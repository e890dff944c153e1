fs_test(actions_journal LABEL unit SOURCES test_journal.c USES actions net core base)
fs_test(actions_journal_kill LABEL unit SOURCES test_journal_kill.c USES actions net core base)
fs_test(actions_api_judge LABEL unit SOURCES test_api_judge.c USES actions net core base)
fs_test(actions_snapshot_file LABEL unit SOURCES test_snapshot_file.c USES actions net core base)
fs_test(actions_ack_subject LABEL unit SOURCES test_ack_subject.c USES actions net core base)
fs_test(actions_replayed LABEL unit SOURCES test_replayed.c USES actions net core base)
fs_test(actions_copy_index LABEL unit SOURCES test_copy_index.c USES actions net core base)
fs_test(actions_copy_message LABEL unit SOURCES test_copy_message.c USES actions net core base)
fs_test(actions_permit LABEL unit SOURCES test_permit.c USES actions net core base)
fs_test(actions_run_copy LABEL unit SOURCES test_run_copy.c USES actions net core base)
fs_test(actions_keeper LABEL unit SOURCES test_keeper.c USES actions net core base)
target_link_options(actions_keeper PRIVATE
                    -Wl,--wrap=api_read,--wrap=api_change,--wrap=journal_trouble,--wrap=nanosleep
                    -Wl,--wrap=clock_mono_ns,--wrap=clock_suspended_ns,--wrap=api_way_to)
fs_test(actions_lock LABEL unit SOURCES test_lock.c USES actions net core base)
target_link_options(actions_lock PRIVATE -Wl,--wrap=api_read,--wrap=api_send,--wrap=api_way_to,--wrap=permit_check
                    -Wl,--wrap=nanosleep,--wrap=clock_mono_ns,--wrap=clock_suspended_ns)
fs_test(actions_lock_read LABEL unit SOURCES test_lock_read.c USES actions net core base)
target_link_options(actions_lock_read PRIVATE -Wl,--wrap=api_read,--wrap=api_way_to)
fs_test(actions_api LABEL unit SOURCES test_api.c USES actions net core base)
target_link_options(actions_api PRIVATE
                    -Wl,--wrap=nats_conn_open,--wrap=nats_conn_publish,--wrap=clock_mono_ns)
fs_test(actions_run LABEL unit SOURCES test_run.c USES actions net core base)
target_link_options(actions_run PRIVATE
                    -Wl,--wrap=api_read,--wrap=api_change,--wrap=journal_outcome,--wrap=journal_end,--wrap=journal_value
                    -Wl,--wrap=nanosleep,--wrap=clock_mono_ns)
fs_test(actions_run_look LABEL unit SOURCES test_run_look.c USES actions net core base)
target_link_options(actions_run_look PRIVATE -Wl,--wrap=nanosleep,--wrap=clock_mono_ns)
fs_test(actions_api_way LABEL unit SOURCES test_api_way.c USES actions net core base)
target_link_options(actions_api_way PRIVATE -Wl,--wrap=nats_conn_open,--wrap=clock_mono_ns)
fs_test(actions_step_consumer LABEL unit SOURCES test_step_consumer.c USES actions net core base)
target_link_options(actions_step_consumer PRIVATE -Wl,--wrap=api_read,--wrap=api_change,--wrap=nanosleep)
fs_test(actions_step_follow LABEL unit SOURCES test_step_follow.c USES actions net core base)
target_link_options(actions_step_follow PRIVATE -Wl,--wrap=api_read)
fs_test(actions_drain LABEL unit SOURCES test_drain.c marked_stream.c USES actions net core base)
target_link_options(actions_drain PRIVATE
                    -Wl,--wrap=api_read,--wrap=stream_reader_count,--wrap=journal_value,--wrap=clock_mono_ns
                    -Wl,--wrap=stream_reader_open,--wrap=stream_reader_next,--wrap=stream_reader_close)
fs_test(actions_copying LABEL unit SOURCES test_copying.c USES actions net core base)
target_link_options(actions_copying PRIVATE
                    -Wl,--wrap=api_read,--wrap=bulk_payload,--wrap=stream_reader_open,--wrap=stream_reader_next
                    -Wl,--wrap=stream_reader_close)
fs_test(actions_remove LABEL unit SOURCES test_remove.c marked_stream.c USES actions net core base)
target_link_options(actions_remove PRIVATE -Wl,--wrap=api_read,--wrap=api_change,--wrap=journal_value
                    -Wl,--wrap=stream_reader_open,--wrap=stream_reader_next,--wrap=stream_reader_close)
fs_test(actions_history LABEL unit SOURCES test_history.c USES actions net core base)
target_link_options(actions_history PRIVATE -Wl,--wrap=api_read,--wrap=stream_reader_count,--wrap=nanosleep)
fs_test(actions_mirror LABEL unit SOURCES test_mirror.c USES actions net core base)
target_link_options(actions_mirror PRIVATE -Wl,--wrap=api_read,--wrap=api_change,--wrap=nanosleep,--wrap=clock_mono_ns)
fs_test(actions_flip_changes LABEL unit SOURCES test_flip_changes.c USES actions providers net core base)
fs_test(actions_step_flip LABEL unit SOURCES test_step_flip.c USES actions providers net core base)
target_link_options(actions_step_flip PRIVATE -Wl,--wrap=lock_check,--wrap=lock_epoch,--wrap=nanosleep,--wrap=clock_mono_ns)
fs_test(actions_stream_reader LABEL unit SOURCES test_stream_reader.c USES actions net core base)
target_link_options(actions_stream_reader PRIVATE
                    -Wl,--wrap=api_send,--wrap=api_read,--wrap=bulk_open_reader,--wrap=bulk_pull,--wrap=bulk_take
                    -Wl,--wrap=bulk_close)
fs_test(actions_snapshot LABEL unit SOURCES test_snapshot.c marked_stream.c USES actions net core base)
target_link_options(actions_snapshot PRIVATE
                    -Wl,--wrap=api_read,--wrap=stream_reader_open,--wrap=stream_reader_next,--wrap=stream_reader_close)
fs_test(actions_snapshot_content LABEL unit SOURCES test_snapshot_content.c USES actions net core base)
fs_test(actions_step_copy LABEL unit SOURCES test_step_copy.c USES actions net core base)
target_link_options(actions_step_copy PRIVATE -Wl,--wrap=copying_compare,--wrap=copying_state)
fs_test(actions_api_account LABEL unit SOURCES test_api_account.c USES actions net core base)
target_link_options(actions_api_account PRIVATE -Wl,--wrap=nats_conn_open,--wrap=nats_conn_publish
                    -Wl,--wrap=nats_conn_stop,--wrap=nats_conn_close,--wrap=clock_mono_ns)
fs_test(actions_run_choice LABEL unit SOURCES test_run_choice.c USES actions net core base)
fs_test(actions_own_streams LABEL unit SOURCES test_own_streams.c USES actions net core base)
target_link_options(actions_own_streams PRIVATE -Wl,--wrap=api_read,--wrap=api_send,--wrap=api_way_to
                    -Wl,--wrap=api_accounts,--wrap=api_in_account,--wrap=nanosleep,--wrap=clock_mono_ns)
