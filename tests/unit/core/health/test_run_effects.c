/*
 * test_run_effects.c - the log during a run: its intended effects fold, nothing else does, and no line is cut.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/alloc.h"
#include "farshore/core/advice/view_incident.h"
#include "farshore/core/events/snapshot.h"
#include "farshore/core/views/view_run.h"
#include "farshore/core/views/view_streams.h"
#include "support/core/names_world.h"

static const char *const no_steps[] = {NULL};

/* How many lines have this text. The newest one is returned. */
static size_t find_lines(const char *part, struct change_view *newest)
{
    size_t count = 0;
    for (size_t i = view_changes(world.model); i-- > 0;) {
        struct change_view change;
        view_change(world.model, i, &change);
        if (strstr(change.text, part) != NULL) {
            *newest = change;
            count++;
        }
    }
    return count;
}

static void expect_one_line(const char *part, enum severity severity)
{
    struct change_view change = {0};
    assert_int_equal(find_lines(part, &change), 1);
    assert_int_equal(change.severity, severity);
}

static bool is_folded(const char *part)
{
    struct change_view change = {0};
    assert_true(find_lines(part, &change) > 0);
    return change.is_intended;
}

/* A colleague's run from rg1 to rg2, as this process reads it. */
static struct {
    const char *verb;
    int64_t steps, begun_ns;
    bool is_silent;
} colleague;

static void report_run(enum act_state state)
{
    struct event run = {.type = EVT_RUN,
                        .u.run = {.run = "20261123T031244Z-run-9f3a",
                                  .verb = colleague.verb,
                                  .from = "rg1",
                                  .to = "rg2",
                                  .operator_name = "ana",
                                  .state = state,
                                  .steps = colleague.steps}};
    world_post(&world, &run);
}

static void report_step(int64_t index, const char *id, enum act_step_state state)
{
    struct event step = {.type = EVT_STEP,
                         .u.step = {.run = "20261123T031244Z-run-9f3a",
                                    .id = id,
                                    .index = index,
                                    .state = state,
                                    .took_ns = world.now_ns - colleague.begun_ns}};
    world_post(&world, &step);
}

static void begin_run(const char *verb, const char *first_step)
{
    colleague.verb = verb;
    colleague.steps = 1;
    colleague.begun_ns = world.now_ns;
    colleague.is_silent = false;
    report_run(ACT_RUNNING);
    report_step(0, first_step, ACT_STEP_RUNNING);
}

/* Time passes with the lock's heartbeats, and with this result of the probe of ORDERS. */
static void probe(unsigned seconds, enum write_result result)
{
    for (unsigned i = 0; i < seconds; i++) {
        struct event write = {.type = EVT_WRITE,
                              .u.write = {.via = "rg1",
                                          .subject = "orders.farshore-probe",
                                          .result = result,
                                          .stream = result == WRITE_TAKEN ? "ORDERS" : NULL}};
        struct event beat = {.type = EVT_LOCK,
                             .u.lock = {.state = LOCK_OTHERS, .run = "20261123T031244Z-run-9f3a"}};
        world_post(&world, &write);
        if (!colleague.is_silent) {
            world_post(&world, &beat);
        }
        pass(1);
    }
}

static void pause_writes_in(const char *verb, const char *first_step)
{
    probe(2, WRITE_TAKEN);
    begin_run(verb, first_step);
    probe(4, WRITE_NO_RESPONDERS);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DEGRADED);
}

static void expect_pause(bool is_intended)
{
    struct region_view region = world_region(&world, "rg1");
    struct change_view change = {0};
    assert_int_equal(region.blip == BLIP_INTENDED, is_intended);
    assert_int_equal(is_folded("accepted -> no responders"), is_intended);
    assert_int_equal(find_lines("region rg1 OK -> DEGRADED", &change), 1);
    assert_int_equal(change.is_intended, is_intended);
    assert_int_equal(change.severity, is_intended ? SEV_INFO : SEV_WARN);
}

static void a_pause_of_writes_folds_under_the_line_of_its_run(void **state)
{
    struct change_view first = {0}, last = {0};
    (void)state;
    pause_writes_in("switchover", "fence.ORDERS");
    expect_pause(true);
    report_step(0, "fence.ORDERS", ACT_STEP_DONE);
    report_run(ACT_DONE);
    probe(1, WRITE_TAKEN);
    expect_pause(true);
    probe(60, WRITE_TAKEN);
    assert_true(is_folded("no responders -> accepted") && is_folded("step fence.ORDERS is done"));
    assert_int_equal(find_lines("began switchover", &first), 1);
    assert_int_equal(find_lines("region rg1 DEGRADED -> OK", &last), 1);
    assert_true(last.is_intended && !first.is_intended && first.run == last.run);
    assert_false(is_folded(" is DONE"));
}

static void ten_seconds_without_writes_are_an_alarm_and_their_end_is_news(void **state)
{
    (void)state;
    pause_writes_in("switchover", "fence.ORDERS");
    streams[ORIGIN].subjects = "_FENCED.ORDERS.>";
    probe(5, WRITE_NO_RESPONDERS);
    expect_pause(true);
    assert_int_equal(alarms().counts[ALARM_NO_WRITES], 0);
    probe(2, WRITE_NO_RESPONDERS);
    expect_pause(false);
    assert_int_equal(world_region(&world, "rg1").blip, BLIP_NONE);
    assert_string_equal(alarms().first[ALARM_NO_WRITES].stream, "ORDERS");
    probe(20, WRITE_NO_RESPONDERS);
    expect_one_line("stream ORDERS in rg1 accepts no writes", SEV_CRIT);
    streams[ORIGIN].subjects = "orders.>";
    probe(2, WRITE_TAKEN);
    assert_int_equal(alarms().counts[ALARM_NO_WRITES], 0);
    assert_false(is_folded("no responders -> accepted"));
}

static void the_alarm_is_raised_although_the_heartbeats_stall_too(void **state)
{
    (void)state;
    pause_writes_in("switchover", "fence.ORDERS");
    colleague.is_silent = true;
    probe(9, WRITE_NO_RESPONDERS);
    assert_int_equal(alarms().counts[ALARM_NO_WRITES], 1);
}

static void a_stream_that_accepts_writes_through_another_region_has_no_alarm(void **state)
{
    (void)state;
    pause_writes_in("switchover", "fence.ORDERS");
    for (int i = 0; i < 15; i++) {
        world_post(&world, &(struct event){.type = EVT_WRITE,
                                           .u.write = {.via = "rg2",
                                                       .subject = "orders.farshore-probe",
                                                       .result = WRITE_TAKEN,
                                                       .stream = "ORDERS"}});
        probe(1, WRITE_NO_RESPONDERS);
    }
    assert_int_equal(alarms().counts[ALARM_NO_WRITES], 0);
}

static void a_failover_explains_a_longer_pause_and_raises_no_alarm(void **state)
{
    (void)state;
    pause_writes_in("failover", "fence.ORDERS");
    probe(20, WRITE_NO_RESPONDERS);
    expect_pause(true);
    probe(12, WRITE_NO_RESPONDERS);
    expect_pause(false);
    assert_int_equal(alarms().counts[ALARM_NO_WRITES], 0);
    probe(1, WRITE_TAKEN);
    expect_pause(false);
    assert_false(is_folded("no responders -> accepted") || is_folded("DEGRADED -> OK"));
}

static const char *failed_step(void)
{
    struct acting_view acting;
    view_acting(world.model, &acting);
    return acting.failed_step != NULL ? acting.failed_step : "";
}

static void the_first_failed_step_is_critical_while_its_run_goes_on(void **state)
{
    (void)state;
    begin_run("failback", "move.ORDERS");
    report_step(1, "kube-freeze.rg1.app", ACT_STEP_REFUSED); /* which may be optional */
    assert_string_equal(failed_step(), "");
    expect_one_line("step kube-freeze.rg1.app was REFUSED", SEV_WARN);
    report_step(2, "move.EVENTS", ACT_STEP_REFUSED);
    probe(3, WRITE_TAKEN);
    report_step(0, "move.ORDERS", ACT_STEP_UNSURE);
    assert_string_equal(failed_step(), "move.EVENTS");
    expect_one_line("step move.EVENTS was REFUSED", SEV_CRIT);
    report_run(ACT_STOPPED);
    probe(3, WRITE_TAKEN);
    report_run(ACT_RUNNING);
    assert_string_equal(failed_step(), "");
}

static void a_pause_that_outlasts_its_steps_is_news(void **state)
{
    (void)state;
    pause_writes_in("failover", "fence.ORDERS");
    report_step(0, "fence.ORDERS", ACT_STEP_DONE);
    probe(14, WRITE_NO_RESPONDERS);
    expect_pause(false);
}

static void a_run_that_stops_explains_nothing_more(void **state)
{
    (void)state;
    pause_writes_in("switchover", "fence.ORDERS");
    report_run(ACT_STOPPED);
    probe(2, WRITE_NO_RESPONDERS);
    expect_pause(false);
}

static void a_run_that_falls_silent_explains_nothing_more(void **state)
{
    (void)state;
    pause_writes_in("switchover", "fence.ORDERS");
    colleague.is_silent = true;
    probe(9, WRITE_NO_RESPONDERS);
    expect_pause(false);
}

static void a_stream_that_no_step_names_is_news(void **state)
{
    (void)state;
    pause_writes_in("switchover", "fence.EVENTS");
    expect_pause(false);
}

static void a_stream_of_that_name_in_another_account_is_news(void **state)
{
    (void)state;
    struct event twin = world_stream("PAY", "ORDERS", 1, 5);
    world_post(&world, &twin);
    streams[MIRROR].is_backing_off = true;
    begin_run("switchover", "move.PAY/ORDERS");
    pass(2);
    assert_false(is_folded("mirror ORDERS_MIRROR  CAUGHT UP -> "));
}

static void a_step_that_cannot_stop_writes_explains_no_pause(void **state)
{
    (void)state;
    pause_writes_in("reconcile", "copy.ORDERS");
    expect_pause(false);
}

static void a_stream_whose_steps_have_not_begun_is_news(void **state)
{
    (void)state;
    probe(2, WRITE_TAKEN);
    begin_run("switchover", "fence.EVENTS");
    report_step(1, "fence.ORDERS", ACT_STEP_NOT_STARTED);
    probe(6, WRITE_NO_RESPONDERS);
    expect_pause(false);
}

static void a_server_that_dies_during_a_pause_makes_it_news(void **state)
{
    (void)state;
    pause_writes_in("switchover", "fence.ORDERS");
    world.is_alive[2] = false;
    probe(6, WRITE_NO_RESPONDERS);
    expect_pause(false);
    assert_false(is_folded("server rg1-n3 UP -> "));
}

static void a_region_that_no_step_touches_is_news(void **state)
{
    (void)state;
    begin_run("switchover", "fence.ORDERS");
    world.is_alive[5] = false;
    probe(6, WRITE_TAKEN);
    assert_int_equal(world_region(&world, "rg2").verdict, VERDICT_DEGRADED);
    assert_false(world_region(&world, "rg2").blip == BLIP_INTENDED ||
                 is_folded("region rg2 OK -> DEGRADED"));
}

static void a_run_that_is_reported_late_folds_what_it_has_caused(void **state)
{
    (void)state;
    probe(2, WRITE_TAKEN);
    for (int i = 0; i < 5 && world_region(&world, "rg1").verdict == VERDICT_OK; i++) {
        probe(1, WRITE_NO_RESPONDERS);
    }
    expect_pause(false);
    begin_run("switchover", "fence.ORDERS");
    probe(1, WRITE_NO_RESPONDERS);
    expect_pause(true);
}

static enum verdict news_of_rg1(void)
{
    struct region_view region = world_region(&world, "rg1");
    return region_news(&region);
}

static void degraded_must_add_up_to_ten_seconds_within_a_minute(void **state)
{
    (void)state;
    colleague.is_silent = true;
    for (int i = 0; i < 3; i++) {
        probe(60, WRITE_TAKEN);
        probe(7, WRITE_TIMEOUT);
        assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DEGRADED);
        assert_int_equal(news_of_rg1(), VERDICT_OK);
    }
    probe(20, WRITE_TAKEN);
    probe(5, WRITE_TIMEOUT);
    assert_int_equal(news_of_rg1(), VERDICT_DEGRADED);
}

static void a_region_that_returns_is_degraded_at_once(void **state)
{
    (void)state;
    kill_rg1();
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = true;
    world_conn(&world, "rg1", CONN_UP);
    pass(3);
    assert_int_equal(news_of_rg1(), VERDICT_DEGRADED);
    probe(20, WRITE_TAKEN); /* its clear time was healthy, and does not count for the next blip */
    probe(3, WRITE_TIMEOUT);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DEGRADED);
    assert_int_equal(news_of_rg1(), VERDICT_OK);
}

static void the_gateways_of_a_returning_region_get_time_to_connect(void **state)
{
    (void)state;
    kill_rg1();
    world.is_cut[0][1] = true;
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = true;
    pass(3);
    assert_false(world_has_change(&world, "gateway rg1 -> rg2  UNKNOWN -> DOWN"));
    pass(5);
    assert_true(world_has_change(&world, "gateway rg1 -> rg2  UNKNOWN -> DOWN"));
}

static void a_step_that_is_unknown_here_may_pause_any_stream(void **state)
{
    (void)state;
    probe(2, WRITE_TAKEN);
    begin_run("failover", "fence.EVENTS");
    colleague.steps = 3000;
    report_run(ACT_RUNNING);
    probe(20, WRITE_NO_RESPONDERS);
    assert_int_equal(news_of_rg1(), VERDICT_OK);
    probe(22, WRITE_NO_RESPONDERS);
    assert_int_equal(news_of_rg1(), VERDICT_DEGRADED);
}

static bool has_mirror_warning(void)
{
    enum mirror_state state = MIRROR_CAUGHT_UP;
    return view_mirror_warning(world.model, &state) > 0;
}

static enum severity severity_of_first_mirror(void)
{
    struct mirror_brief mirror;
    view_mirror_brief(world.model, 0, &mirror);
    return mirror.severity;
}

static void a_stall_deserves_attention_after_ten_seconds(void **state)
{
    (void)state;
    pass(120);
    streams[MIRROR].is_backing_off = true;
    pass(8);
    assert_int_equal(world_mirror_view(&world, "APP", "ORDERS_MIRROR").state, MIRROR_STALLED);
    assert_false(has_mirror_warning());
    expect_one_line("CAUGHT UP -> STALLED", SEV_WARN);
    assert_int_equal(severity_of_first_mirror(), SEV_WARN);
    pass(6);
    assert_true(has_mirror_warning());
    assert_int_equal(severity_of_first_mirror(), SEV_CRIT);
    pass(60);
    expect_one_line("ORDERS_MIRROR  is still STALLED", SEV_CRIT);
}

static enum mirror_state state_after_silence(int64_t seconds)
{
    struct event report = world_mirror("APP", "ORDERS_MIRROR", "ORDERS", seconds * NS_PER_S);
    world_post(&world, &report);
    return world_mirror_view(&world, "APP", "ORDERS_MIRROR").state;
}

static void a_mirror_that_lost_contact_in_a_restart_is_asleep(void **state)
{
    (void)state;
    pass(120);
    streams[MIRROR].is_backing_off = true;
    world.is_alive[2] = false;
    pass(5);
    world.is_alive[2] = true;
    pass(8);
    assert_int_equal(state_after_silence(13), MIRROR_ASLEEP);
    assert_int_equal(state_after_silence(60), MIRROR_STALLED); /* since before the restart */
    pass(90);
    assert_int_equal(state_after_silence(103), MIRROR_STALLED);
}

static void shut_down_first_server(void)
{
    pass(120);
    world.is_alive[0] = false;
    world_post(&world, &(struct event){.type = EVT_BYE,
                                       .u.bye = {.server = world_server_name(0),
                                                 .id = "NA1",
                                                 .cluster = "rg1",
                                                 .kind = BYE_SHUTDOWN}});
}

static void a_mirror_is_asleep_while_a_server_is_shut_down(void **state)
{
    (void)state;
    shut_down_first_server();
    streams[MIRROR].cut_at_ns = world.now_ns;
    pass(80);
    assert_int_equal(state_after_silence(80), MIRROR_ASLEEP);
    assert_false(world_has_change(&world, "STALLED"));
    pass(20);
    assert_int_equal(state_after_silence(100), MIRROR_STALLED);
}

static void gateways_get_five_seconds_to_reconnect_after_a_shutdown(void **state)
{
    (void)state;
    shut_down_first_server();
    world.is_cut[1][0] = true;
    pass(3);
    assert_int_equal(world_link(&world, "rg2", "rg1").state, LINK_DEGRADED);
    pass(3);
    assert_int_equal(world_link(&world, "rg2", "rg1").state, LINK_DOWN);
}

static void no_flood_of_warnings_pushes_the_outage_out_of_the_log(void **state)
{
    (void)state;
    kill_rg1();
    for (int i = 0; i < 2000; i++) {
        world_post(&world, &(struct event){.type = EVT_NOTE,
                                           .u.note = {.severity = SEV_WARN, .text = "a warning"}});
    }
    expect_one_line("region rg1 SUSPECT -> DOWN", SEV_CRIT);
}

static void stall_in_move(void)
{
    pass(120); /* until a mirror without contact is no longer in back-off */
    begin_run("switchover", "move.APP/ORDERS");
    streams[MIRROR].cut_at_ns = world.now_ns;
    probe(8, WRITE_TAKEN);
    assert_true(is_folded("ORDERS_MIRROR  CAUGHT UP -> ASLEEP"));
}

static void a_mirror_may_stall_for_two_minutes_while_its_origin_moves(void **state)
{
    (void)state;
    stall_in_move();
    probe(100, WRITE_TAKEN);
    expect_one_line("ORDERS_MIRROR  CAUGHT UP -> ASLEEP", SEV_INFO);
    assert_false(has_mirror_warning());
    probe(30, WRITE_TAKEN);
    assert_true(has_mirror_warning());
    expect_one_line("ORDERS_MIRROR  CAUGHT UP -> ASLEEP", SEV_WARN);
    assert_int_equal(world_mirror_view(&world, "APP", "ORDERS_MIRROR").state, MIRROR_STALLED);
    assert_false(is_folded("ORDERS_MIRROR  CAUGHT UP -> ASLEEP"));
}

static void a_line_stays_folded_when_the_run_then_promotes_its_mirror(void **state)
{
    (void)state;
    begin_run("switchover", "promote.ORDERS");
    streams[MIRROR].is_backing_off = true;
    probe(2, WRITE_TAKEN);
    promote_mirror(5);
    assert_true(is_folded("ORDERS_MIRROR  CAUGHT UP -> "));
}

static void a_stall_is_news_once_a_gateway_fails(void **state)
{
    (void)state;
    stall_in_move();
    world.is_cut[0][1] = world.is_cut[1][0] = true;
    probe(3, WRITE_TAKEN);
    assert_false(is_folded("ORDERS_MIRROR  ASLEEP -> STALLED") || is_folded("gateway rg1 -> rg2"));
    probe(10, WRITE_TAKEN);
    assert_true(has_mirror_warning());
}

static void an_election_folds_only_if_a_step_asks_for_it(void **state)
{
    (void)state;
    begin_run("switchover", "fence.ORDERS");
    world.leader = 4;
    probe(8, WRITE_TAKEN);
    assert_false(is_folded("JetStream meta leader is rg2-n2"));
    report_step(1, "leader", ACT_STEP_RUNNING);
    world.leader = 5;
    probe(8, WRITE_TAKEN);
    assert_true(is_folded("JetStream meta leader is rg2-n3"));
}

static void a_long_run_does_not_push_the_news_out_of_the_log(void **state)
{
    struct change_view first = {0};
    size_t folded = 0;
    (void)state;
    kill_rg1();
    begin_run("failover", "fence.S0");
    uint64_t lines = model_lines(world.model);
    for (int i = 0; i < 2000; i++) {
        char id[32];
        (void)snprintf(id, sizeof(id), "fence.S%d", i);
        report_step(i, id, ACT_STEP_DONE);
    }
    assert_false(is_folded("region rg1 SUSPECT -> DOWN"));
    assert_int_equal(find_lines("began failover", &first), 1);
    folded = view_changes_after(world.model, lines);
    assert_int_equal(folded + first.dropped, 2000);
    assert_true(is_folded("step fence.S1999 is done"));
}

static void a_snapshot_keeps_what_is_folded_and_what_may_unfold(void **state)
{
    struct strbuf lines;
    (void)state;
    pause_writes_in("switchover", "fence.ORDERS");
    strbuf_init(&lines, alloc_heap());
    snapshot_write(world.model, &lines);
    model_destroy(world.model);
    world.model = model_create(alloc_heap(), NULL);
    for (const char *at = lines.text; *at != '\0'; at += strcspn(at, "\n") + 1) {
        assert_int_equal(snapshot_read_line(world.model, at, strcspn(at, "\n"), NULL), ST_OK);
    }
    assert_int_equal(snapshot_read_end(world.model, NULL), ST_OK);
    strbuf_destroy(&lines);
    expect_pause(true);
    probe(32, WRITE_NO_RESPONDERS);
    expect_pause(false);
}

/* ORDERS is deleted while rg1 is healthy, and gets its mirror's messages back before the run is reported. */
static bool is_incident_after(const char *verb, const char *first_step)
{
    struct incident_view incident;
    pass(20);
    streams[ORIGIN].name = NULL;
    pass(5);
    promote_mirror(1);
    begin_run(verb, first_step);
    reclaim_name(2);
    report_run(ACT_DONE);
    pass(10);
    post_run("failback", ACT_RUNNING, no_steps);
    pass(2);
    return view_incident(world.model, &incident);
}

static void the_restore_of_a_deleted_stream_is_no_incident(void **state)
{
    struct incident_view incident;
    (void)state;
    assert_false(is_incident_after("reclaim", "promote.ORDERS"));
    kill_rg1();
    assert_true(view_incident(world.model, &incident));
}

static void a_failover_from_a_region_that_responds_is_an_incident(void **state)
{
    (void)state;
    assert_true(is_incident_after("failover", "promote.ORDERS"));
}

static void accept_writes(const char *stream)
{
    static const char *const regions[] = {"rg2", "rg3"};
    for (size_t i = 0; i < 2; i++) {
        struct event event = {.type = EVT_WRITE,
                              .u.write = {.via = regions[i],
                                          .subject = "orders.farshore-probe",
                                          .result = WRITE_TAKEN,
                                          .stream = stream}};
        world_post(&world, &event);
    }
}

static void promote_after(enum act_state run, enum severity severity)
{
    accept_writes("ORDERS");
    kill_rg1();
    begin_run("failover", "promote.ORDERS");
    report_run(run);
    promote_mirror(2);
    accept_writes("ORDERS_MIRROR");
    expect_one_line("ORDERS_MIRROR is no longer a mirror", severity);
    expect_one_line("are now accepted by ORDERS_MIRROR instead of ORDERS", severity);
}

static void a_promotion_by_a_run_is_no_warning(void **state)
{
    (void)state;
    promote_after(ACT_RUNNING, SEV_INFO);
}

static void a_promotion_after_the_run_has_stopped_is_a_warning(void **state)
{
    (void)state;
    promote_after(ACT_STOPPED, SEV_WARN);
}

static void a_mirror_that_a_run_has_created_may_take_some_seconds_to_connect(void **state)
{
    (void)state;
    kill_rg1();
    post_run("failover", ACT_RUNNING, no_steps);
    promote_mirror(2);
    reclaim_name(0);
    pass(1);
    streams[MIRROR].name = "ORDERS_COPY";
    streams[MIRROR].leader = -1;
    for (int second = 1; second <= 14; second++) {
        struct event sample = world_stream("APP", "ORDERS_COPY", 3, 0);
        struct event silent = world_mirror("APP", "ORDERS_COPY", "ORDERS", -1);
        pass(1);
        world_post(&world, &sample);
        world_post(&world, &silent);
        world_tick(&world);
        if (second == 8 || second == 14) {
            assert_int_equal(world_mirror_view(&world, "APP", "ORDERS_COPY").state,
                             second == 8 ? MIRROR_UNKNOWN : MIRROR_STALLED);
        }
    }
}

static void end_run(const char *run, const char *from, const char *text)
{
    struct event event = {.type = EVT_RUN,
                          .u.run = {.run = run,
                                    .verb = "reconcile",
                                    .from = from,
                                    .to = "rg2",
                                    .operator_name = "ana",
                                    .state = ACT_DONE,
                                    .text = text}};
    world_post(&world, &event);
}

static void a_run_ends_with_its_whole_outcome(void **state)
{
    (void)state;
    end_run("1", "rg1", "2 streams reconciled, 2,109 messages recovered, 0 lost; NO WATCHDOG");
    expect_one_line("reconcile rg1 -> rg2 by ana is DONE: 2 streams reconciled, 2,109 messages "
                    "recovered, 0 lost",
                    SEV_OK);
    expect_one_line("reconcile: NO WATCHDOG", SEV_WARN);
    end_run("2", "a-region-with-a-very-long-name",
            "200 streams reconciled, 2,109 messages recovered, 1,200 already present, 262 not "
            "needed, 3 or more lost");
    expect_one_line("262 not needed, 3 or more lost", SEV_INFO);
}

static void a_long_result_of_a_step_continues_on_a_second_line(void **state)
{
    struct event event = {
        .type = EVT_STEP,
        .u.step = {.run = "1",
                   .id = "import.KV_CONFIG",
                   .state = ACT_STEP_DONE,
                   .text = "KV_CONFIG has 15 of the 30 unreplicated messages that were found: 15 "
                           "copied now; 15 left out, their subjects have newer messages"}};
    (void)state;
    end_run("1", "rg1", NULL);
    world_post(&world, &event);
    expect_one_line("that were found: 15 copied now", SEV_INFO);
    expect_one_line("step import.KV_CONFIG: ... 15 left out, their subjects have newer messages",
                    SEV_INFO);
}

static void the_temporary_copy_of_a_move_stalls_without_an_alarm(void **state)
{
    (void)state;
    streams[EXTRA_MIRROR] = streams[MIRROR];
    streams[EXTRA_MIRROR].name = "FARSHORE_COPY_rg2_ORDERS";
    streams[EXTRA_MIRROR].more = ",\"metadata\":{\"farshore.mirror\":\"ORDERS_MIRROR\"}";
    pass(3);
    begin_run("failback", "move.ORDERS");
    streams[EXTRA_MIRROR].is_backing_off = true;
    pass(2);
    struct change_view change = {0};
    assert_true(find_lines("mirror FARSHORE_COPY_rg2_ORDERS", &change) > 1);
    assert_int_equal(change.severity, SEV_INFO);
    kill_rg1();
    assert_true(find_lines("mirror ORDERS_MIRROR", &change) > 1);
    assert_int_equal(change.severity, SEV_CRIT);
}

static void a_line_that_is_too_long_ends_after_a_word_and_shows_the_cut(void **state)
{
    char text[400] = "";
    struct change_view change = {0};
    (void)state;
    for (int i = 0; i < 40; i++) {
        strcat(text, "several ");
    }
    struct event event = {.type = EVT_NOTE, .u.note = {.severity = SEV_INFO, .text = text}};
    world_post(&world, &event);
    assert_int_equal(find_lines("several several", &change), 1);
    assert_string_equal(change.text + strlen(change.text) - strlen(" several …"), " several …");
}

static int begin(void **state)
{
    memset(&colleague, 0, sizeof(colleague));
    return names_begin(state);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, names_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_pause_of_writes_folds_under_the_line_of_its_run),
        TEST(ten_seconds_without_writes_are_an_alarm_and_their_end_is_news),
        TEST(the_alarm_is_raised_although_the_heartbeats_stall_too),
        TEST(a_stream_that_accepts_writes_through_another_region_has_no_alarm),
        TEST(a_failover_explains_a_longer_pause_and_raises_no_alarm),
        TEST(the_first_failed_step_is_critical_while_its_run_goes_on),
        TEST(a_pause_that_outlasts_its_steps_is_news),
        TEST(a_run_that_stops_explains_nothing_more),
        TEST(a_run_that_falls_silent_explains_nothing_more),
        TEST(a_stream_that_no_step_names_is_news),
        TEST(a_stream_of_that_name_in_another_account_is_news),
        TEST(a_step_that_cannot_stop_writes_explains_no_pause),
        TEST(a_stream_whose_steps_have_not_begun_is_news),
        TEST(a_server_that_dies_during_a_pause_makes_it_news),
        TEST(a_region_that_no_step_touches_is_news),
        TEST(a_run_that_is_reported_late_folds_what_it_has_caused),
        TEST(degraded_must_add_up_to_ten_seconds_within_a_minute),
        TEST(a_region_that_returns_is_degraded_at_once),
        TEST(the_gateways_of_a_returning_region_get_time_to_connect),
        TEST(a_step_that_is_unknown_here_may_pause_any_stream),
        TEST(a_stall_deserves_attention_after_ten_seconds),
        TEST(a_mirror_that_lost_contact_in_a_restart_is_asleep),
        TEST(a_mirror_is_asleep_while_a_server_is_shut_down),
        TEST(gateways_get_five_seconds_to_reconnect_after_a_shutdown),
        TEST(no_flood_of_warnings_pushes_the_outage_out_of_the_log),
        TEST(a_mirror_may_stall_for_two_minutes_while_its_origin_moves),
        TEST(a_line_stays_folded_when_the_run_then_promotes_its_mirror),
        TEST(a_stall_is_news_once_a_gateway_fails),
        TEST(an_election_folds_only_if_a_step_asks_for_it),
        TEST(a_long_run_does_not_push_the_news_out_of_the_log),
        TEST(a_snapshot_keeps_what_is_folded_and_what_may_unfold),
        TEST(the_restore_of_a_deleted_stream_is_no_incident),
        TEST(a_failover_from_a_region_that_responds_is_an_incident),
        TEST(a_promotion_by_a_run_is_no_warning),
        TEST(a_mirror_that_a_run_has_created_may_take_some_seconds_to_connect),
        TEST(a_promotion_after_the_run_has_stopped_is_a_warning),
        TEST(a_run_ends_with_its_whole_outcome),
        TEST(a_long_result_of_a_step_continues_on_a_second_line),
        TEST(the_temporary_copy_of_a_move_stalls_without_an_alarm),
        TEST(a_line_that_is_too_long_ends_after_a_word_and_shows_the_cut),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
