/*
 * test_harm.c - writes to stale copies, and consumers that stop, when a region returns without a gate.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/health/view_harm.h"
#include "support/core/names_world.h"

#define TAIL_END 150 /* the origin's real end: farshore saw it at 107 */

static void fail_over(void)
{
    streams[ORIGIN].last_ts_ns = world.at_ns;
    kill_rg1();
    streams[ORIGIN].seq = TAIL_END;
    promote_mirror(2);
    reclaim_name(2);
    pass(5);
}

static void write_to_stale_copy(uint64_t count)
{
    streams[ORIGIN].seq += count;
    streams[ORIGIN].last_ts_ns = world.at_ns;
    pass(1);
}

static void erase_stale_copy(void)
{
    streams[ORIGIN].name = NULL;
    pass(10);
}

static void return_and_write(void)
{
    start_rg1();
    pass(1);
    write_to_stale_copy(3);
    write_to_stale_copy(4);
    erase_stale_copy();
}

static struct harm_view harm(void)
{
    struct harm_view view = {0};
    size_t at = 0;
    (void)view_harm(world.model, &at, &view);
    return view;
}

static uint32_t alarms_of_writes(void)
{
    const struct alarms_view view = alarms();
    return view.counts[ALARM_TWO_WRITERS] + view.counts[ALARM_ERASED] + view.counts[ALARM_UNSURE];
}

static void copy_event(void *context, const struct event *event)
{
    struct event copy = *event;
    assert_true(hand_over_age(&copy, 0));
    world_post(context, &copy);
}

/* The model becomes that of a process that reads the handover after `seconds` of its own samples. */
static void start_with_handover(unsigned seconds)
{
    struct world observer = world;
    world_begin(&world, 7);
    world.leader = observer.leader;
    world.at_ns = observer.at_ns;
    pass(seconds);
    hand_over_emit(observer.model, HAND_OVER_STREAMS, &(struct event_sink){&world, copy_event});
    hand_over_emit(observer.model, HAND_OVER_CONSUMERS, &(struct event_sink){&world, copy_event});
    world_end(&observer);
    pass(3);
}

static void acknowledge(void)
{
    world_post(&world,
               &(struct event){.type = EVT_ACKNOWLEDGED, .u.acknowledged = {"ann", world.at_ns}});
}

static void expect_alarm_until_acknowledged(void)
{
    pass(3700);
    assert_int_equal(harm().state, HARM_NONE);
    start_with_handover(2);
    assert_int_equal(alarms().first[ALARM_ERASED].writes, 7);
    assert_string_equal(alarms().first[ALARM_ERASED].from, "rg1");
    assert_non_null(
        strstr(alarm_remedy(&(struct alarm_view){.kind = ALARM_ERASED}), "farshore acknowledge"));
    acknowledge();
    assert_int_equal(alarms_of_writes(), 0);
}

static void writes_are_counted_without_the_tail_until_acknowledged(void **state)
{
    (void)state;
    fail_over();
    assert_int_equal(harm().state, HARM_NONE);
    return_and_write();
    assert_int_equal(moved_of(0).state, MOVED_NOTHING);
    assert_int_equal(alarms().worst, ALARM_ERASED);
    assert_int_equal(alarms().first[ALARM_ERASED].writes, 7);
    assert_true(world_has_change(&world, "its stale copy in rg1 accepted at least 7 writes"));
    assert_int_not_equal(step().kind, NEXT_NOTHING);
    pass(3700);
    assert_int_equal(alarms_of_writes(), 1);
    acknowledge();
    assert_true(world_has_change(&world, "ann acknowledged the harm of a return"));
    assert_int_equal(alarms_of_writes(), 0);
    assert_int_equal(harm().writes, 7);
}

static void without_the_end_only_later_messages_count(void **state)
{
    (void)state;
    fail_over();
    start_rg1();
    write_to_stale_copy(30);
    write_to_stale_copy(4);
    erase_stale_copy();
    assert_int_equal(harm().writes, 5);
}

static void a_replica_that_applies_its_log_shows_no_writes(void **state)
{
    (void)state;
    fail_over();
    streams[ORIGIN].leader = -1;
    streams[ORIGIN].seq = 120;
    start_rg1();
    pass(1);
    streams[ORIGIN].seq = 130;
    pass(3);
    assert_int_equal(harm().state, HARM_NO_WRITE);
    streams[ORIGIN].leader = 0;
    streams[ORIGIN].seq = TAIL_END;
    write_to_stale_copy(1);
    erase_stale_copy();
    assert_int_equal(harm().writes, 1);
}

static void a_brief_stale_copy_is_unknown(void **state)
{
    (void)state;
    fail_over();
    start_rg1();
    pass(1);
    erase_stale_copy();
    assert_int_equal(alarms().worst, ALARM_UNSURE);
    assert_int_equal(harm().writes, -1);
    assert_true(world_has_change(&world, "seen too briefly"));
}

static void a_stale_copy_without_writes_is_no_alarm(void **state)
{
    (void)state;
    fail_over();
    start_rg1();
    pass(6);
    erase_stale_copy();
    assert_int_equal(harm().state, HARM_NO_WRITE);
    assert_int_equal(alarms_of_writes(), 0);
}

static void what_the_server_may_have_written_is_not_counted(void **state)
{
    (void)state;
    fail_over();
    streams[RECLAIMED].more = ",\"subject_delete_marker_ttl\":1000000000";
    return_and_write();
    assert_int_equal(harm().state, HARM_AMBIGUOUS);
    assert_int_equal(harm().writes, -1);
    assert_int_equal(alarms().worst, ALARM_UNSURE);
}

static void a_bucket_had_two_writers(void **state)
{
    (void)state;
    play_harmful_return();
    assert_int_equal(alarms().worst, ALARM_TWO_WRITERS);
    assert_true(world_has_change(&world, "KV_LOCKS had two writers, so a lock may have had two"));
    assert_int_equal(severity_of_alarm(alarms().worst), SEV_CRIT);
}

static void a_gate_raises_nothing_and_a_missed_return_is_unknown(void **state)
{
    (void)state;
    fail_over();
    streams[ORIGIN].name = NULL;
    start_rg1();
    pass(10);
    assert_int_equal(harm().state, HARM_NO_STALE_COPY);
    assert_int_equal(alarms_of_writes(), 0);
    start_with_handover(0);
    assert_int_equal(harm().state, HARM_NO_STALE_COPY);
    start_later();
    pass(10);
    assert_int_equal(harm().state, HARM_NOT_WATCHED);
    assert_int_equal(alarms_of_writes(), 0);
}

static void a_failback_ends_the_report_but_not_the_alarm(void **state)
{
    (void)state;
    fail_over();
    return_and_write();
    streams[RECLAIMED].servers = RG1;
    streams[RECLAIMED].leader = 0;
    expect_alarm_until_acknowledged();
}

static void a_demote_ends_the_report_but_not_the_alarm(void **state)
{
    (void)state;
    fail_over();
    return_and_write();
    streams[MIRROR].servers = RG1;
    streams[MIRROR].leader = 0;
    expect_alarm_until_acknowledged();
}

#define RECORDED(members)                                                                          \
    ",\"metadata\":{\"farshore.home\":\"{\\\"cluster\\\":\\\"rg1\\\"}\",\"farshore.tail\":"        \
    "\"{\\\"after_seq\\\":107,\\\"reconciled\\\":true" members "}\"}"
#define READ_TO(seq) ",\\\"gates\\\":true,\\\"imported_seq\\\":" #seq
#define ALL_REPLICAS ",\\\"imported\\\":true"

/* A slow server lists the deleted origin once more, and then falls silent. */
static void evacuate_slow_server(const char *record, bool is_leader)
{
    static const char *const steps[] = {"erase.ORDERS", NULL};
    streams[ORIGIN].last_ts_ns = world.at_ns;
    streams[ORIGIN].subjects = "_FENCED.ORDERS.>";
    post_run("evacuate", ACT_RUNNING, steps);
    promote_mirror(2);
    struct replicas deleted = streams[ORIGIN];
    streams[ORIGIN].name = NULL;
    reclaim_name(2);
    deleted.servers = 1U << 2;
    deleted.leader = is_leader ? 2 : -1;
    streams[ORIGIN] = deleted;
    pass(1);
    world.is_alive[2] = false;
    pass(10);
    assert_int_equal(alarms_of_writes(), 0);
    streams[MIRROR].more = record;
    post_run("evacuate", ACT_DONE, steps);
    pass(40);
}

static void a_drained_origin_has_no_return_and_no_writes(void **state)
{
    (void)state;
    evacuate_slow_server(RECORDED(READ_TO(107) ALL_REPLICAS ",\\\"drained\\\":true"), true);
    assert_int_equal(harm().state, HARM_NO_WRITE);
    assert_false(world_has_change(&world, "seen too briefly"));
    assert_int_equal(moved_of(0).state, MOVED_NOTHING);
    assert_null(strstr(step().text, "return"));
}

static void without_a_drain_the_same_stale_copy_is_unknown(void **state)
{
    (void)state;
    evacuate_slow_server(RECORDED(READ_TO(107) ALL_REPLICAS), true);
    assert_int_equal(alarms().worst, ALARM_UNSURE);
    assert_non_null(strstr(step().text, "finish the return"));
}

static void a_follower_that_deletes_its_replica_late_has_accepted_no_writes(void **state)
{
    (void)state;
    evacuate_slow_server(RECORDED(READ_TO(107) ALL_REPLICAS), false);
    assert_int_equal(alarms_of_writes(), 0);
    assert_non_null(strstr(step().text, "finish the return"));
}

/* Two servers of rg1 are dead, and the third one applies each step. */
static void evacuate_sick_region(void)
{
    static const char *const steps[] = {"erase.ORDERS", NULL};
    streams[ORIGIN].last_ts_ns = world.at_ns;
    world.is_alive[1] = world.is_alive[2] = false;
    streams[ORIGIN].leader = -1;
    pass(70);
    int64_t begun_ns = world.at_ns;
    post_run("evacuate", ACT_RUNNING, steps);
    streams[ORIGIN].subjects = "_FENCED.ORDERS.>";
    pass(2);
    assert_int_equal(moved_of(0).state, MOVED_NOTHING);
    promote_mirror(2);
    assert_int_equal(moved_of(0).state, MOVED_NOTHING);
    assert_string_equal(logged(begun_ns, SEV_CRIT), "");
    post_run("evacuate", ACT_STOPPED, steps);
    pass(15);
    assert_int_equal(moved_of(0).state, MOVED_NOTHING);
}

static void an_evacuated_region_is_not_back(void **state)
{
    (void)state;
    evacuate_sick_region();
}

static void a_region_that_dies_in_its_evacuation_does_come_back(void **state)
{
    (void)state;
    evacuate_sick_region();
    kill_rg1();
    assert_int_equal(moved_of(0).state, MOVED_AWAY);
    world.is_alive[0] = true;
    world_conn(&world, "rg1", CONN_UP);
    pass(5);
    assert_int_equal(moved_of(0).state, MOVED_UNREPORTED);
}

static void the_stale_copy_of_a_server_that_returns_after_an_evacuation_is_unknown(void **state)
{
    (void)state;
    evacuate_slow_server(RECORDED(READ_TO(107) ALL_REPLICAS), false);
    world.is_alive[2] = true;
    pass(1);
    streams[ORIGIN].name = NULL;
    pass(10);
    assert_int_equal(alarms().counts[ALARM_UNSURE], 1);
}

static void only_a_whole_reconcile_ends_the_alarm(void **state)
{
    static const char *const partial[] = {
        RECORDED(",\\\"mirrored_first\\\":108,\\\"mirrored_last\\\":157"), /* no folders */
        RECORDED(READ_TO(157)),
        RECORDED(READ_TO(156) ALL_REPLICAS), /* the server wrote on after its gate */
        RECORDED(READ_TO(157) ALL_REPLICAS ",\\\"gaps\\\":[{\\\"first\\\":152,\\\"last\\\":152}]"),
    };
    (void)state;
    fail_over();
    return_and_write();
    for (size_t i = 0; i < sizeof(partial) / sizeof(*partial); i++) {
        streams[MIRROR].more = partial[i];
        pass(2);
        assert_int_equal(alarms().counts[ALARM_ERASED], 1);
    }
    streams[MIRROR].more = RECORDED(READ_TO(157) ALL_REPLICAS);
    pass(2);
    assert_int_equal(alarms_of_writes(), 0);
    start_with_handover(2);
    assert_int_equal(harm().state, HARM_RECOVERED);
    streams[MIRROR].more = HOME_RG1; /* a failback removes the record */
    pass(2);
    streams[RECLAIMED].servers = RG1;
    streams[RECLAIMED].leader = 0;
    pass(10);
    start_with_handover(2);
    assert_int_equal(alarms_of_writes(), 0);
}

static void folders_that_a_failback_left_unread_are_noted(void **state)
{
    (void)state;
    pass(70);
    assert_string_equal(step().cost, "");
    streams[MIRROR].more = ",\"metadata\":{\"farshore.unrecovered\":"
                           "\"{\\\"after_seq\\\":107,\\\"gates\\\":true}\"}";
    pass(2);
    assert_int_equal(step().kind, NEXT_NOTHING);
    assert_non_null(strstr(step().cost, "never read"));
}

static void a_reconcile_does_not_undo_two_writers(void **state)
{
    (void)state;
    play_harmful_return();
    streams[EXTRA_MIRROR].more = RECORDED(READ_TO(9999) ALL_REPLICAS);
    pass(2);
    assert_int_equal(alarms().counts[ALARM_TWO_WRITERS], 1);
}

static void a_bucket_s_folders_show_two_writers_that_no_sample_did(void **state)
{
    char command[ADVICE_BYTES], written[DURATION_TEXT_BYTES], config[512];
    (void)state;
    fail_over();
    add_failed_over_bucket();
    (void)time_print_iso(written, world.at_ns);
    streams[ORIGIN].name = streams[EXTRA_STALE].name = NULL;
    start_rg1();
    pass(70);
    assert_int_equal(alarms_of_writes(), 0);
    (void)snprintf(config, sizeof(config),
                   RECORDED(READ_TO(157) ALL_REPLICAS ",\\\"written\\\":\\\"%s\\\""), written);
    streams[EXTRA_MIRROR].more = config;
    pass(2);
    assert_true(world_has_change(&world, "KV_LOCKS had two writers"));
    streams[RECLAIMED].servers = streams[EXTRA].servers = RG1;
    streams[RECLAIMED].leader = streams[EXTRA].leader = 0;
    streams[MIRROR].more = streams[EXTRA_MIRROR].more = NULL;
    pass(70);
    assert_int_equal(alarms().counts[ALARM_TWO_WRITERS], 1);
    const struct next_view next = step();
    next_command(&next, command);
    assert_string_equal(command, "acknowledge");
    acknowledge();
    pass(2);
    assert_int_equal(alarms_of_writes(), 0);
}

static void stop_pulling_at_the_return(void)
{
    fail_over();
    streams[RECLAIMED].has_pull_request = true;
    pass(5);
    start_rg1();
    write_to_stale_copy(1);
    streams[RECLAIMED].has_pull_request = false;
    erase_stale_copy();
    assert_int_equal(alarms().counts[ALARM_STOPPED], 0);
    pass(20);
}

static void a_stopped_consumer_is_an_alarm_until_it_is_pulled(void **state)
{
    (void)state;
    stop_pulling_at_the_return();
    assert_true(world_has_change(
        &world, "no application has pulled from consumer new of stream ORDERS since rg1 returned"));
    assert_int_equal(alarms().counts[ALARM_STOPPED], 1);
    streams[RECLAIMED].has_pull_request = true;
    pass(2);
    assert_int_equal(alarms().counts[ALARM_STOPPED], 0);
    assert_true(world_has_change(&world, "consumer new of stream ORDERS is pulled again"));
    pass(60);
    streams[RECLAIMED].has_pull_request = false; /* too late to be due to the return */
    pass(60);
    assert_int_equal(alarms().counts[ALARM_STOPPED], 0);
}

static void a_later_process_has_it_all_from_the_handover(void **state)
{
    (void)state;
    stop_pulling_at_the_return();
    for (unsigned seconds = 0; seconds <= 2; seconds += 2) {
        start_with_handover(seconds);
        assert_int_equal(alarms().first[ALARM_ERASED].writes, 1);
        assert_int_equal(alarms().counts[ALARM_STOPPED], 1);
    }
    streams[RECLAIMED].has_pull_request = true;
    start_with_handover(2);
    assert_int_equal(alarms().counts[ALARM_STOPPED], 0);
}

static void a_consumer_that_stopped_just_before_a_failback_is_an_alarm(void **state)
{
    (void)state;
    fail_over();
    streams[RECLAIMED].has_pull_request = true;
    pass(5);
    start_rg1();
    write_to_stale_copy(1);
    streams[RECLAIMED].has_pull_request = false;
    erase_stale_copy();
    acknowledge(); /* of the writes only: the consumer is no alarm yet */
    streams[RECLAIMED].servers = RG1;
    streams[RECLAIMED].leader = 0;
    pass(3700);
    start_with_handover(2);
    assert_int_equal(alarms_of_writes(), 0);
    assert_int_equal(alarms().counts[ALARM_STOPPED], 1);
    acknowledge();
    assert_int_equal(alarms().counts[ALARM_STOPPED], 0);
}

static void writes_after_an_acknowledgement_are_an_alarm_again(void **state)
{
    (void)state;
    fail_over();
    start_rg1();
    pass(1);
    write_to_stale_copy(3);
    acknowledge();
    assert_int_equal(alarms_of_writes(), 0);
    write_to_stale_copy(4);
    erase_stale_copy();
    assert_int_equal(alarms().first[ALARM_ERASED].writes, 7);
}

static void a_paused_consumer_is_no_alarm(void **state)
{
    (void)state;
    stop_pulling_at_the_return();
    streams[RECLAIMED].consumer_raw = "{\"pause_until\":\"2200-01-01T00:00:00Z\"}";
    pass(2);
    assert_int_equal(alarms().counts[ALARM_STOPPED], 0);
}

static void a_consumer_that_was_idle_before_is_no_alarm(void **state)
{
    (void)state;
    fail_over();
    streams[RECLAIMED].has_pull_request = true;
    pass(5);
    streams[RECLAIMED].has_pull_request = false;
    pass(60);
    return_and_write();
    pass(60);
    assert_int_equal(alarms().counts[ALARM_STOPPED], 0);
}

static void batches_are_an_alarm_only_when_they_end(void **state)
{
    (void)state;
    fail_over();
    streams[RECLAIMED].pending = 5;
    for (unsigned batch = 0; batch < 4; batch++) {
        streams[RECLAIMED].seq += 10;
        if (batch == 3) {
            streams[ORIGIN].name = NULL;
            start_rg1();
        }
        pass(45);
        assert_false(world_has_change(&world, "no application has pulled"));
    }
    pass(60);
    assert_int_equal(alarms().counts[ALARM_STOPPED], 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, names_begin, names_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(writes_are_counted_without_the_tail_until_acknowledged),
        TEST(without_the_end_only_later_messages_count),
        TEST(a_replica_that_applies_its_log_shows_no_writes),
        TEST(a_brief_stale_copy_is_unknown),
        TEST(a_stale_copy_without_writes_is_no_alarm),
        TEST(what_the_server_may_have_written_is_not_counted),
        TEST(a_bucket_had_two_writers),
        TEST(a_gate_raises_nothing_and_a_missed_return_is_unknown),
        TEST(a_failback_ends_the_report_but_not_the_alarm),
        TEST(a_demote_ends_the_report_but_not_the_alarm),
        TEST(a_drained_origin_has_no_return_and_no_writes),
        TEST(without_a_drain_the_same_stale_copy_is_unknown),
        TEST(a_follower_that_deletes_its_replica_late_has_accepted_no_writes),
        TEST(an_evacuated_region_is_not_back),
        TEST(a_region_that_dies_in_its_evacuation_does_come_back),
        TEST(the_stale_copy_of_a_server_that_returns_after_an_evacuation_is_unknown),
        TEST(only_a_whole_reconcile_ends_the_alarm),
        TEST(folders_that_a_failback_left_unread_are_noted),
        TEST(a_reconcile_does_not_undo_two_writers),
        TEST(a_bucket_s_folders_show_two_writers_that_no_sample_did),
        TEST(a_stopped_consumer_is_an_alarm_until_it_is_pulled),
        TEST(a_later_process_has_it_all_from_the_handover),
        TEST(a_consumer_that_stopped_just_before_a_failback_is_an_alarm),
        TEST(writes_after_an_acknowledgement_are_an_alarm_again),
        TEST(a_paused_consumer_is_no_alarm),
        TEST(a_consumer_that_was_idle_before_is_no_alarm),
        TEST(batches_are_an_alarm_only_when_they_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
