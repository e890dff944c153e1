/*
 * test_incident_stages.c - the stages of an incident, for a process that sees all of it and for one that starts late.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/advice/view_incident.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/health/view_coverage.h"
#include "support/core/names_world.h"

static const char *const no_steps[] = {NULL};

static struct incident_view incident(void)
{
    struct incident_view view;
    assert_true(view_incident(world.model, &view));
    return view;
}

/* The stages in their short words, with "T" for each time. */
static const char *line(void)
{
    static char text[STAGES * STAGE_TEXT_BYTES];
    const struct incident_view view = incident();
    size_t used = 0;
    for (enum stage stage = 0; stage < STAGES; stage++) {
        char part[STAGE_TEXT_BYTES];
        incident_print_stage(part, &view, stage, true);
        if (part[0] != '\0' && used > 0) {
            text[used++] = ',';
        }
        for (const char *at = part; *at != '\0';) {
            size_t digits = strspn(at, "0123456789:");
            text[used++] = (char)(digits > 0 ? 'T' : *at);
            at += digits > 0 ? digits : 1;
        }
    }
    text[used] = '\0';
    return text;
}

static void assert_after(enum stage stage, int64_t seconds)
{
    assert_in_range(incident().stages[stage].after_ns, (seconds - 2) * NS_PER_S,
                    (seconds + 2) * NS_PER_S);
}

/* The run ends 92 s after the kill. */
static void fail_over(void)
{
    kill_rg1();
    post_run("failover", ACT_RUNNING, no_steps);
    promote_mirror(2);
    reclaim_name(0);
    post_run("failover", ACT_DONE, no_steps);
    pass(8);
}

static void bring_rg1_back(void)
{
    streams[ORIGIN].servers = 0;
    start_rg1();
    pass(40);
}

static void demote(void)
{
    post_run("switchover", ACT_REFUSED, no_steps);
    pass(1);
    post_run("demote", ACT_RUNNING, no_steps);
    streams[MIRROR].servers = RG1;
    streams[MIRROR].leader = 1;
    pass(5);
    assert_false(incident().is_over);
    post_run("demote", ACT_DONE, no_steps);
    pass(10);
}

static void a_healthy_deployment_has_no_incident(void **state)
{
    struct incident_view view;
    (void)state;
    pass(60);
    assert_false(view_incident(world.model, &view));
}

static void each_stage_gets_its_time(void **state)
{
    (void)state;
    fail_over();
    assert_string_equal(incident().region, "rg1");
    assert_string_equal(line(), "detected T,failover T,apps unknown,[return],reconcile,failback");
    assert_after(STAGE_FAILED_OVER, 92);
    bring_rg1_back();
    assert_string_equal(line(), "detected T,failover T,apps unknown,return T,[failback]");
    assert_int_equal(step().kind, NEXT_FAILBACK); /* no gate or tail mirror has messages */
    pass(1);
    post_run("reconcile", ACT_DONE, no_steps);
    pass(2);
    assert_string_equal(line(),
                        "detected T,failover T,apps unknown,return T,reconcile T,[failback]");
    demote();
    assert_string_equal(line(), "detected T,failover T,apps unknown,return T,reconcile T,demote T");
    assert_true(incident().is_over);
    assert_after(STAGE_FAILED_OVER, 92);
    assert_after(STAGE_RECONCILED, 141);
    assert_after(STAGE_PROTECTED, 149);
    assert_int_equal(incident().elapsed_ns, incident().stages[STAGE_PROTECTED].after_ns);
    struct incident_view view;
    pass(601);
    assert_false(view_incident(world.model, &view));
}

static void a_later_run_does_not_undo_the_reconcile(void **state)
{
    (void)state;
    fail_over();
    streams[ORIGIN] = (struct replicas){.name = "FARSHORE_TAIL_ORDERS",
                                        .servers = RG1,
                                        .created_ns = 1,
                                        .subjects = "_HELD.FARSHORE_TAIL_ORDERS.100"};
    start_rg1();
    pass(40);
    assert_int_equal(step().kind, NEXT_RECONCILE);
    assert_int_equal(incident().current, STAGE_RECONCILED);
    post_run("reconcile", ACT_DONE, no_steps);
    pass(2);
    post_run("nudge", ACT_DONE, no_steps);
    pass(2);
    assert_int_equal(step().kind, NEXT_FAILBACK);
}

static void a_stage_is_running_with_its_run_and_done_within_a_tick(void **state)
{
    (void)state;
    kill_rg1();
    post_run("failover", ACT_RUNNING, no_steps);
    promote_mirror(2);
    assert_string_equal(line(), "detected T,[failover running],apps,return,reconcile,failback");
    reclaim_name(0);
    pass(1);
    world_pass(&world, 10 * WORLD_MS);
    post_run("failover", ACT_DONE, no_steps);
    world_tick(&world);
    assert_int_equal(incident().stages[STAGE_FAILED_OVER].state, STAGE_DONE);
}

/* The hold is a whole number of seconds, and two processes differ by milliseconds. */
static void the_time_of_detection_does_not_flip(void **state)
{
    struct incident_view view = {.current = STAGES};
    char text[STAGE_TEXT_BYTES];
    (void)state;
    for (int64_t ms = 9990; ms <= 10010; ms += 20) {
        view.stages[STAGE_DETECTED] =
            (struct stage_view){.state = STAGE_DONE, .after_ns = ms * WORLD_MS};
        incident_print_stage(text, &view, STAGE_DETECTED, false);
        assert_string_equal(text, "detected 0:10");
    }
}

static void end_run(const char *verb, const char *counts)
{
    char id[64];
    (void)snprintf(id, sizeof(id), "20261123T031244Z-%s-9f3a", verb);
    world_post(&world, &(struct event){.type = EVT_RUN,
                                       .u.run = {.run = id,
                                                 .verb = verb,
                                                 .from = "rg1",
                                                 .to = "rg2",
                                                 .state = ACT_DONE,
                                                 .counts = counts}});
    pass(8);
}

/* BULK and its mirror stay as they are. */
static void fail_over_without_bulk(const char *counts)
{
    streams[EXTRA] = (struct replicas){
        .name = "BULK", .servers = RG1, .leader = 0, .created_ns = 1, .subjects = "bulk.>"};
    streams[EXTRA_MIRROR] = (struct replicas){
        .name = "BULK_MIRROR", .servers = RG2, .leader = 3, .created_ns = 2, .origin = "BULK"};
    pass(20);
    kill_rg1();
    post_run("failover", ACT_RUNNING, no_steps);
    promote_mirror(2);
    reclaim_name(0);
    end_run("failover", counts);
}

static void a_failover_with_streams_left_out_is_done(void **state)
{
    (void)state;
    fail_over_without_bulk("{\"left_out\":1}");
    assert_string_equal(
        line(), "detected T,failover T (T left out),apps unknown,[return],reconcile,failback");
    assert_after(STAGE_FAILED_OVER, 92);
    post_run("nudge", ACT_DONE, no_steps);
    pass(2);
    assert_int_equal(incident().stages[STAGE_FAILED_OVER].left_out, 1);
}

static void a_failover_of_only_some_streams_is_partial(void **state)
{
    (void)state;
    fail_over_without_bulk("{}");
    assert_int_equal(incident().stages[STAGE_FAILED_OVER].state, STAGE_PARTIAL);
}

static void a_demote_with_streams_left_out_ends_the_incident(void **state)
{
    (void)state;
    fail_over();
    bring_rg1_back();
    post_run("demote", ACT_RUNNING, no_steps);
    pass(5);
    end_run("demote", "{\"left_out\":1}");
    assert_true(incident().is_over);
    assert_non_null(strstr(line(), "demote T (T left out)"));
}

static void a_stopped_failover_is_not_done(void **state)
{
    (void)state;
    kill_rg1();
    assert_string_equal(line(), "detected T,[failover],apps,return,reconcile,failback");
    post_run("failover", ACT_STOPPED, no_steps);
    promote_mirror(3);
    assert_string_equal(line(), "detected T,[failover STOPPED],apps,return,reconcile,failback");
}

static void a_recovery_ends_the_incident_and_the_next_outage_is_new(void **state)
{
    (void)state;
    kill_rg1();
    start_rg1();
    pass(100);
    assert_true(incident().is_over);
    assert_string_equal(line(), "detected T,no failover,return T");
    assert_in_range(incident().elapsed_ns, 90 * NS_PER_S, 95 * NS_PER_S);
    kill_rg1();
    assert_false(incident().is_over);
    assert_in_range(incident().elapsed_ns, 89 * NS_PER_S, 92 * NS_PER_S);
    assert_string_equal(line(), "detected T,[failover],apps,return,reconcile,failback");
}

static void a_failed_return_continues_the_incident(void **state)
{
    (void)state;
    fail_over();
    bring_rg1_back();
    kill_rg1();
    assert_string_equal(line(), "detected T,failover T,apps unknown,[return],reconcile,failback");
    assert_after(STAGE_FAILED_OVER, 92);
}

/* Two servers die, and the streams are moved from the third 30 s later. */
static void evacuate(void)
{
    world.is_alive[1] = world.is_alive[2] = false;
    streams[ORIGIN].leader = -1;
    pass(30);
    world_post(&world, &(struct event){.type = EVT_HARM,
                                       .u.harm = {.kind = "stream-leaderless",
                                                  .subject = "rg1",
                                                  .text = "stream ORDERS in rg1 has no leader",
                                                  .region = "rg1",
                                                  .age_ns = 30 * NS_PER_S,
                                                  .is_failing = true}});
    post_run("evacuate", ACT_RUNNING, no_steps);
    promote_mirror(2);
    streams[ORIGIN].servers = 0;
    reclaim_name(1);
    post_run("evacuate", ACT_DONE, no_steps);
    pass(8);
}

static void an_evacuated_region_has_returned_once_all_its_servers_are_up(void **state)
{
    (void)state;
    evacuate();
    assert_int_equal(incident().current, STAGE_BACK);
    world.is_alive[1] = true;
    pass(10);
    assert_int_equal(incident().current, STAGE_BACK);
    world.is_alive[2] = true;
    pass(10);
    assert_int_equal(incident().stages[STAGE_BACK].state, STAGE_DONE);
}

static void the_clock_of_an_evacuation_starts_when_writes_began_to_fail(void **state)
{
    (void)state;
    evacuate();
    /* The leader's last sample was valid for 3 s. */
    assert_in_range(incident().elapsed_ns, 40 * NS_PER_S, 42 * NS_PER_S);
    assert_after(STAGE_FAILED_OVER, 33);
    assert_string_equal(line(), "detected T,evacuate T,apps unknown,[return],reconcile,failback");
}

static void streams_without_leaders_are_an_incident_before_any_run(void **state)
{
    struct incident_view view;
    (void)state;
    world.is_alive[1] = world.is_alive[2] = false;
    streams[ORIGIN].leader = -1;
    pass(10);
    assert_false(view_incident(world.model, &view)); /* an election may take this long */
    pass(50);
    assert_string_equal(line(), "detected T,[evacuate],apps,return,reconcile,failback");
    assert_in_range(incident().elapsed_ns, 54 * NS_PER_S, 60 * NS_PER_S);
    world.is_alive[1] = world.is_alive[2] = true;
    streams[ORIGIN].leader = 0;
    pass(20);
    assert_true(incident().is_over);
    assert_string_equal(line(), "detected T,no failover,return T");
}

static void a_dead_standby_needs_no_failover(void **state)
{
    (void)state;
    for (unsigned i = 3; i < 6; i++) {
        world.is_alive[i] = false;
    }
    world_conn(&world, "rg2", CONN_LOST);
    pass(90);
    assert_string_equal(incident().region, "rg2");
    assert_string_equal(line(), "detected T,no failover,[return]");
    assert_int_equal(incident().objective_ns, 0);
}

static void a_late_process_invents_no_time(void **state)
{
    (void)state;
    fail_over();
    bring_rg1_back();
    start_later();
    pass(40);
    assert_string_equal(line(), "detected done,failover done,apps unknown,return done,[failback]");
    assert_int_equal(incident().elapsed_ns, -1);
}

static void keep_incident(void *context, const struct event *event)
{
    if (event->type == EVT_PAST_INCIDENT) {
        *(struct event *)context = *event;
        ((struct event *)context)->u.past_incident.region = "rg1";
    }
}

static struct event observer_report(void)
{
    struct event event = {.type = EVT_TICK};
    hand_over_emit(world.model, HAND_OVER_REGIONS, &(struct event_sink){&event, keep_incident});
    assert_true(hand_over_age(&event, 0));
    return event;
}

static void a_late_process_takes_the_times_of_the_observer(void **state)
{
    (void)state;
    fail_over();
    bring_rg1_back();
    for (int is_over = 0; is_over < 2; is_over++) {
        const struct incident_view first = incident();
        struct event report = observer_report();
        start_later();
        world_post(&world, &report);
        pass(20);
        assert_int_equal(incident().is_over, is_over);
        for (enum stage stage = 0; stage < STAGES; stage++) {
            assert_int_equal(incident().stages[stage].state, first.stages[stage].state);
            assert_int_equal(incident().stages[stage].after_ns, first.stages[stage].after_ns);
        }
        if (is_over == 0) {
            demote();
        }
    }
}

static void a_process_that_starts_at_the_end_follows_the_observer_there(void **state)
{
    (void)state;
    fail_over();
    bring_rg1_back();
    struct event before = observer_report();
    demote();
    struct event after = observer_report();
    start_later();
    before.u.past_incident.elapsed_ns += 16 * NS_PER_S;
    world_post(&world, &before);
    pass(2);
    assert_false(incident().is_over);
    world_post(&world, &after);
    assert_string_equal(line(), "detected T,failover T,apps unknown,return T,reconcile T,demote T");
}

static void only_a_fresh_report_of_the_same_outage_counts(void **state)
{
    (void)state;
    fail_over();
    struct event report = observer_report();
    report.u.past_incident.after_ns[STAGE_FAILED_OVER] = 80 * NS_PER_S;
    report.u.past_incident.after_ns[STAGE_BACK] = 99 * NS_PER_S;
    struct event stale = report, other = report;
    stale.u.past_incident.age_ns = 31 * NS_PER_S;
    stale.u.past_incident.elapsed_ns -= 31 * NS_PER_S;
    other.u.past_incident.elapsed_ns += 60 * NS_PER_S;
    world_post(&world, &stale);
    world_post(&world, &other);
    assert_after(STAGE_FAILED_OVER, 92);
    world_post(&world, &report);
    assert_after(STAGE_FAILED_OVER, 80);
    assert_int_equal(incident().current, STAGE_BACK);
}

static void observer_beats(void)
{
    struct event beat = {.type = EVT_OBSERVER,
                         .u.observer = {.host = "watch1", .recording = RECORDER_ON}};
    world_post(&world, &beat);
}

static void a_stage_shows_no_time_that_the_observer_would_replace(void **state)
{
    (void)state;
    kill_rg1();
    struct event report = observer_report();
    world_post(&world, &report);
    post_run("failover", ACT_RUNNING, no_steps);
    promote_mirror(2);
    reclaim_name(0);
    post_run("failover", ACT_DONE, no_steps);
    pass(8);
    observer_beats();
    assert_string_equal(line(),
                        "detected T,failover done,apps unknown,[return],reconcile,failback");
    report = observer_report();
    report.u.past_incident.after_ns[STAGE_FAILED_OVER] = 80 * NS_PER_S;
    world_post(&world, &report);
    assert_after(STAGE_FAILED_OVER, 80);
    post_run("reconcile", ACT_DONE, no_steps);
    pass(5);
    observer_beats();
    assert_int_equal(incident().stages[STAGE_RECONCILED].after_ns, -1);
    pass(21); /* the observer never confirms it */
    observer_beats();
    assert_after(STAGE_RECONCILED, 100);
}

#define RECORD(key, members)                                                                       \
    "\"farshore." key "\":\"{\\\"after_seq\\\":100,\\\"gates\\\":true" members "}\"}"
#define AT_HOME(members)                                                                           \
    ",\"metadata\":{\"farshore.home\":\"{\\\"cluster\\\":\\\"rg1\\\"}\"," RECORD("tail", members)

static void reconcile_to(const char *metadata)
{
    streams[MIRROR].more = metadata;
    post_run("reconcile", ACT_DONE, no_steps);
    pass(12);
}

static void a_reconcile_that_has_not_read_every_replica_is_asked_for_again(void **state)
{
    (void)state;
    fail_over();
    bring_rg1_back();
    reconcile_to(AT_HOME(",\\\"reconciled\\\":true"));
    assert_string_equal(line(),
                        "detected T,failover T,apps unknown,return T,[reconcile PARTLY],failback");
    assert_string_equal(step().text, "reconcile rg1 again: the folders of rg1-n1, rg1-n2, rg1-n3 "
                                     "were not read, so ORDERS may lack messages");
    assert_non_null(strstr(step().cost, "--waive G48"));
    reconcile_to(AT_HOME(",\\\"imported\\\":true,\\\"lost_at_least\\\":1"));
    assert_int_equal(incident().stages[STAGE_RECONCILED].state, STAGE_PARTIAL);
    assert_int_equal(step().kind, NEXT_FAILBACK);
    reconcile_to(AT_HOME(",\\\"imported\\\":true"));
    assert_non_null(strstr(line(), "reconcile T"));
}

static void a_reconcile_with_messages_lost_for_good_is_not_next_again(void **state)
{
    (void)state;
    fail_over();
    bring_rg1_back();
    reconcile_to(AT_HOME(",\\\"imported\\\":true,\\\"lost_at_least\\\":17"));
    assert_string_equal(
        line(), "detected T,failover T,apps unknown,return T,reconcile with loss,[failback]");
}

static void a_stream_that_never_had_a_mirror_does_not_make_the_last_stage_partial(void **state)
{
    struct coverage_view coverage;
    (void)state;
    fail_over();
    bring_rg1_back();
    streams[EXTRA] = (struct replicas){
        .name = "DEBUG", .servers = RG2, .leader = 4, .created_ns = 1, .subjects = "debug.>"};
    pass(120);
    demote();
    view_coverage(world.model, &coverage);
    assert_int_equal(coverage.bare, 1);
    assert_non_null(strstr(line(), "demote T"));
}

static void a_move_that_is_sampled_after_its_runs_end_is_not_partial(void **state)
{
    (void)state;
    fail_over();
    bring_rg1_back();
    post_run("failback", ACT_RUNNING, no_steps);
    streams[RECLAIMED].servers = streams[MIRROR].servers = RG1;
    streams[RECLAIMED].leader = streams[MIRROR].leader = 1;
    pass(10);
    post_run("failback", ACT_DONE, no_steps);
    pass(1);
    streams[MIRROR].servers = RG2;
    streams[MIRROR].leader = 4;
    pass(10);
    assert_non_null(strstr(line(), "failback T"));
}

static void a_waived_import_ends_the_advice_and_can_follow_later(void **state)
{
    (void)state;
    fail_over();
    bring_rg1_back();
    streams[MIRROR].more = ",\"metadata\":{" RECORD("unrecovered", "");
    demote();
    assert_non_null(strstr(line(), "reconcile PARTLY,demote T"));
    assert_int_not_equal(step().kind, NEXT_RECONCILE);
    reconcile_to(",\"metadata\":{" RECORD("unrecovered", ",\\\"imported\\\":true"));
    assert_non_null(strstr(line(), "reconcile T,demote T"));
}

static void a_later_switchover_does_not_rename_the_failback(void **state)
{
    (void)state;
    fail_over();
    bring_rg1_back();
    post_run("failback", ACT_RUNNING, no_steps);
    streams[MIRROR].servers = RG1; /* the roles are as after that switchover */
    streams[MIRROR].leader = 1;
    pass(5);
    post_run("failback", ACT_DONE, no_steps);
    pass(10);
    post_run("switchover", ACT_DONE, no_steps);
    pass(10);
    assert_non_null(strstr(line(), "failback T"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, names_begin, names_end)
    const struct CMUnitTest tests[] = {
        TEST(a_later_switchover_does_not_rename_the_failback),
        TEST(a_reconcile_with_messages_lost_for_good_is_not_next_again),
        TEST(a_stream_that_never_had_a_mirror_does_not_make_the_last_stage_partial),
        cmocka_unit_test_setup_teardown(
            a_reconcile_that_has_not_read_every_replica_is_asked_for_again, names_begin, names_end),
        cmocka_unit_test_setup_teardown(a_move_that_is_sampled_after_its_runs_end_is_not_partial,
                                        names_begin, names_end),
        cmocka_unit_test_setup_teardown(a_waived_import_ends_the_advice_and_can_follow_later,
                                        names_begin, names_end),
        TEST(a_healthy_deployment_has_no_incident),
        TEST(each_stage_gets_its_time),
        TEST(a_later_run_does_not_undo_the_reconcile),
        TEST(a_stage_is_running_with_its_run_and_done_within_a_tick),
        TEST(the_time_of_detection_does_not_flip),
        TEST(a_failover_with_streams_left_out_is_done),
        TEST(a_failover_of_only_some_streams_is_partial),
        TEST(a_demote_with_streams_left_out_ends_the_incident),
        TEST(a_stopped_failover_is_not_done),
        TEST(a_recovery_ends_the_incident_and_the_next_outage_is_new),
        TEST(a_failed_return_continues_the_incident),
        TEST(an_evacuated_region_has_returned_once_all_its_servers_are_up),
        TEST(the_clock_of_an_evacuation_starts_when_writes_began_to_fail),
        TEST(streams_without_leaders_are_an_incident_before_any_run),
        TEST(a_dead_standby_needs_no_failover),
        TEST(a_late_process_invents_no_time),
        TEST(a_late_process_takes_the_times_of_the_observer),
        TEST(a_process_that_starts_at_the_end_follows_the_observer_there),
        TEST(a_stage_shows_no_time_that_the_observer_would_replace),
        TEST(only_a_fresh_report_of_the_same_outage_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
