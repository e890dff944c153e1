/*
 * test_model_domains.c - a stream with one name in two configured JetStream domains, through a whole incident.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "core/model/model_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/advice/advice.h"
#include "farshore/core/advice/return_text.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/health/fate.h"
#include "farshore/core/views/view_kept.h"
#include "support/core/wired_world.h"

#define FENCED "_FENCED.ORDERS.>"
#define HARBOR 0 /* its region, and its first server */
#define INLAND 1
#define INLAND_SERVER 2

static struct wired_world wired;
static struct wired_stream *const origin = &wired.streams[0];
static struct wired_stream *const copy = &wired.streams[1];

#define MODEL (wired.world.model)

static int begin(void **state)
{
    (void)state;
    wired_leaf_pair(&wired);
    wired.names_domains = true;
    *origin = (struct wired_stream){"APP", "ORDERS", HARBOR, .last_seq = 100, .consumer = "worker"};
    *copy = (struct wired_stream){"APP",    "ORDERS",      INLAND_SERVER,
                                  "ORDERS", "$JS.hub.API", .last_seq = 100};
    wired_begin(&wired);
    wired_seconds(&wired, 8);
    return 0;
}

static int end(void **state)
{
    (void)state;
    world_end(&wired.world);
    return 0;
}

/* ---- what happens ---- */

/* Seconds in which the ports of dead servers refuse connections. */
static void play(unsigned seconds)
{
    for (unsigned second = 0; second < seconds; second++) {
        for (int i = 0; i < 4; i++) {
            char name[32];
            (void)snprintf(name, sizeof(name), "NATS port %d", i);
            const struct evt_probe probe = {
                .name = name, .region = wired.servers[i].region, .result = PROBE_REFUSED};
            if (wired.servers[i].is_dead) {
                world_post(&wired.world, &(struct event){.type = EVT_PROBE, .u.probe = probe});
            }
        }
        wired_seconds(&wired, 1);
    }
}

static void put_to_new(void *context, const struct event *event)
{
    (void)context;
    struct event handed = *event;
    world_post(&wired.world, &handed);
}

/* Another process starts, later, with or without what this one hands over. */
static void restart(bool has_handover)
{
    struct world old = wired.world;
    wired_begin(&wired);
    world_pass(&wired.world, old.at_ns - wired.world.at_ns);
    wired_seconds(&wired, 1);
    for (unsigned part = 0; has_handover && part < HAND_OVER_PARTS; part++) {
        hand_over_emit(old.model, (enum hand_over_part)part,
                       &(struct event_sink){NULL, put_to_new});
    }
    world_end(&old);
    play(25);
}

static void end_mirroring(struct wired_stream *stream)
{
    stream->origin = stream->external = NULL;
}

static void promote(struct wired_stream *stream, const char *from)
{
    static char metadata[2][256];
    char *text = metadata[stream == copy];
    (void)snprintf(text, sizeof(metadata[0]),
                   "{\"farshore.promoted\":\"{\\\"from\\\":\\\"%s\\\",\\\"origin\\\":"
                   "\\\"ORDERS\\\",\\\"seq\\\":97,\\\"at\\\":%lld}\"}",
                   from, (long long)wired.world.at_ns);
    end_mirroring(stream);
    stream->metadata = text;
}

static void demote(struct wired_stream *stream, const char *api)
{
    *stream = (struct wired_stream){"APP",
                                    "ORDERS",
                                    stream->leader,
                                    "ORDERS",
                                    api,
                                    .last_seq = 100,
                                    .created_ns = wired.world.at_ns};
}

static void fail_over(void)
{
    wired_kill(&wired, "harbor");
    play(25);
    promote(copy, "harbor");
    play(3);
}

static void revive(const char *region)
{
    for (int i = 0; i < 4; i++) {
        wired.servers[i].is_dead &= !text_equal(wired.servers[i].region, region);
    }
    world_conn(&wired.world, region, CONN_UP);
}

static void switch_over(struct wired_stream *from, struct wired_stream *to)
{
    from->subjects = FENCED;
    promote(to, wired.servers[from->leader].region);
    play(3);
    demote(from, to == copy ? "$JS.edge.API" : "$JS.hub.API");
    play(3);
}

/* ---- what is seen ---- */

static const struct stream_row *row_in(uint32_t region)
{
    uint32_t at = model_find_stream_in(MODEL, region, "APP", "ORDERS");
    assert_int_not_equal(at, ROW_NONE);
    return &MODEL->streams[at];
}

static struct stream_fate only_fate(const char *from, const char *to)
{
    const struct fate_options options = {.from = from, .to = to};
    struct stream_fate fate, other;
    size_t at = 0;
    assert_true(fate_next(MODEL, &options, &at, &fate));
    assert_false(fate_next(MODEL, &options, &at, &other));
    return fate;
}

static enum moved_state moved_of(size_t region)
{
    struct moved_view moved;
    view_moved(MODEL, region, &moved);
    return moved.state;
}

static void expect_writers(enum writers_cause cause, const char *loser)
{
    struct alarms_view alarms;
    view_alarms(MODEL, &alarms);
    assert_int_equal(alarms.counts[ALARM_TWO_WRITERS], cause != WRITERS_NO_CAUSE);
    assert_int_equal(alarms.first[ALARM_TWO_WRITERS].cause, cause);
    assert_true(text_equal(alarms.first[ALARM_TWO_WRITERS].from, loser) || loser == NULL);
    assert_int_equal(view_has_two_writers(MODEL), cause != WRITERS_NO_CAUSE);
}

static void expect_next(const char *part, const char *command)
{
    struct next_view step;
    char arguments[ADVICE_BYTES];
    view_next(MODEL, &step);
    next_command(&step, arguments);
    if (strstr(step.text, part) == NULL) {
        fail_msg("no \"%s\" in \"%s\"", part, step.text);
    }
    assert_string_equal(arguments, command);
}

static void expect_return(enum return_moment moment, const char *part)
{
    struct return_view view;
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    view_return(MODEL, HARBOR, &view);
    return_text(MODEL, HARBOR, &text);
    assert_int_equal(view.moment, moment);
    assert_non_null(strstr(text.text, part));
    assert_null(strstr(text.text, "alone"));
    strbuf_destroy(&text);
}

/* ---- by day ---- */

static void a_mirror_of_the_same_name_is_promoted(void **state)
{
    struct kept_config config;
    (void)state;
    struct stream_fate fate = only_fate("harbor", "inland");
    assert_int_equal(fate.action, FATE_PROMOTE);
    assert_int_equal(fate.reasons, 0);
    assert_true(view_kept_config_in(MODEL, "harbor", "APP", "ORDERS", &config));
    assert_non_null(strstr(config.raw, "orders.>"));
    assert_true(view_kept_config_in(MODEL, "inland", "APP", "ORDERS", &config));
    assert_non_null(strstr(config.raw, "mirror"));
    expect_writers(WRITERS_NO_CAUSE, NULL);
    expect_next("nothing to do", "");
}

static void a_bucket_of_the_same_name_needs_no_keep_names(void **state)
{
    (void)state;
    origin->name = copy->name = copy->origin = "KV_PREFS";
    restart(false);
    assert_int_equal(only_fate("harbor", "inland").action, FATE_PROMOTE);
}

static void a_mirror_is_never_linked_to_another_account(void **state)
{
    (void)state;
    origin->account = "OTHER";
    restart(false);
    assert_int_equal(row_in(HARBOR)->region, ROW_NONE);
    assert_int_not_equal(row_in(HARBOR)->first_mirror, ROW_NONE);
}

static void single_servers_need_no_meta_leader(void **state)
{
    (void)state;
    for (int i = 0; i < 4; i++) {
        wired.servers[i].is_standalone = true;
    }
    restart(false);
    expect_next("nothing to do", "");
}

/* ---- an outage ---- */

static void an_origin_that_was_never_seen_is_in_the_other_domain(void **state)
{
    (void)state;
    wired_kill(&wired, "harbor");
    restart(false);
    struct stream_fate fate = only_fate("harbor", "inland");
    assert_int_equal(fate.action, FATE_PROMOTE);
    assert_false(fate.loss.is_known);
    assert_false(fate_next(MODEL, &(struct fate_options){.from = "inland", .to = "harbor"},
                           &(size_t){0}, &fate));
}

static void a_handover_gives_a_new_process_the_same_failover(void **state)
{
    struct kept_consumer consumer;
    struct kept_config config;
    (void)state;
    origin->last_seq = 103;
    play(1);
    wired_kill(&wired, "harbor");
    play(25);
    restart(true);
    assert_int_equal(only_fate("harbor", "inland").action, FATE_PROMOTE);
    assert_true(only_fate("harbor", "inland").loss.is_known);
    assert_int_equal(row_in(HARBOR)->last_seq, 103);
    assert_true(view_kept_config_in(MODEL, "harbor", "APP", "ORDERS", &config));
    assert_non_null(strstr(config.raw, "orders.>"));
    assert_int_equal(view_kept_consumers(MODEL), 1);
    view_kept_consumer(MODEL, 0, &consumer);
    assert_string_equal(consumer.region, "harbor");
    assert_int_equal(consumer.ack_seq, 103);
}

static void next_follows_the_whole_incident(void **state)
{
    (void)state;
    wired.streams[2] = (struct wired_stream){"APP", "KV_FARSHORE_LOCK", HARBOR, .last_seq = 1};
    wired.streams[3] =
        (struct wired_stream){"APP", "KV_FARSHORE_LOCK", INLAND_SERVER, .last_seq = 1};
    play(2);
    wired_kill(&wired, "harbor");
    play(25);
    expect_next("fail over to inland: the failover promotes 1 mirror", "plan failover");
    promote(copy, "harbor");
    play(3);
    assert_int_equal(only_fate("harbor", "inland").action, FATE_PROMOTED);
    assert_int_equal(row_in(HARBOR)->successor_seq, 97);
    expect_writers(WRITERS_NO_CAUSE, NULL);
    expect_next("point clients and DNS to inland", "plan return");
    expect_return(RETURN_READY, "keep clients away");

    revive("harbor");
    play(3);
    expect_writers(WRITERS_NOT_FENCED, "harbor");
    expect_next("fence harbor, and keep clients away", "plan fence");
    expect_return(RETURN_LATE, "farshore plan fence");

    origin->subjects = FENCED;
    play(45);
    expect_writers(WRITERS_NO_CAUSE, NULL);
    assert_int_equal(moved_of(HARBOR), MOVED_FENCED);
    expect_next("fail back to harbor", "plan failback");
    expect_return(RETURN_SHOWN, "reconcile");

    demote(origin, "$JS.edge.API");
    play(5);
    assert_int_equal(moved_of(HARBOR), MOVED_NOTHING);
    assert_int_equal(model_roles(MODEL).primary, INLAND);
    assert_int_equal(only_fate("inland", "harbor").reasons, 0);
    assert_int_equal(view_kept_consumers(MODEL), 0);
    expect_next("nothing to do", "");
    assert_false(world_has_change(&wired.world, "was reset"));
}

static void a_new_process_reads_the_successor_from_the_record(void **state)
{
    (void)state;
    fail_over();
    restart(false);
    assert_int_equal(moved_of(HARBOR), MOVED_AWAY);
    assert_int_equal(row_in(HARBOR)->successor_seq, 97);
    revive("harbor");
    play(3);
    expect_writers(WRITERS_NOT_FENCED, "harbor");
}

static void a_handover_outlasts_a_wiped_record(void **state)
{
    (void)state;
    fail_over();
    copy->metadata = NULL;
    play(2);
    revive("harbor");
    restart(true);
    expect_writers(WRITERS_NOT_FENCED, "harbor");
}

static void a_write_probe_speaks_only_for_its_own_region(void **state)
{
    (void)state;
    wired_kill(&wired, "harbor");
    play(25);
    const struct evt_write write = {.via = "inland",
                                    .subject = "orders.farshore-probe",
                                    .result = WRITE_TAKEN,
                                    .stream = "ORDERS"};
    world_post(&wired.world, &(struct event){.type = EVT_WRITE, .u.write = write});
    assert_int_equal(MODEL->writes[0].owner_region, ROW_NONE);
    promote(copy, "harbor");
    play(1);
    world_post(&wired.world, &(struct event){.type = EVT_WRITE, .u.write = write});
    assert_int_equal(MODEL->writes[0].owner_region, INLAND);
}

/* ---- planned moves ---- */

static void a_switchover_and_its_reverse_raise_no_alarm(void **state)
{
    (void)state;
    switch_over(origin, copy);
    assert_int_equal(model_roles(MODEL).primary, INLAND);
    switch_over(copy, origin);
    assert_int_equal(model_roles(MODEL).primary, HARBOR);
    assert_int_equal(only_fate("harbor", "inland").reasons, 0);
    assert_false(world_has_change(&wired.world, "both regions"));
    expect_next("nothing to do", "");
}

static void a_config_from_before_the_fence_raises_no_alarm(void **state)
{
    (void)state;
    origin->leader = 5; /* its next config is late */
    promote(copy, "harbor");
    play(2);
    expect_writers(WRITERS_NO_CAUSE, NULL);
}

static void swapped_roles_hold_while_the_origins_were_never_seen(void **state)
{
    (void)state;
    switch_over(origin, copy);
    wired_kill(&wired, "inland");
    restart(false);
    assert_int_equal(model_roles(MODEL).primary, INLAND);
}

static void a_dead_standby_is_not_failed_over_by_an_old_record(void **state)
{
    (void)state;
    switch_over(origin, copy);
    switch_over(copy, origin);
    wired_kill(&wired, "inland");
    play(25);
    restart(true);
    assert_int_equal(moved_of(INLAND), MOVED_NOTHING);
}

/* ---- two writers ---- */

static void an_accidental_promotion_makes_the_standby_the_loser(void **state)
{
    (void)state;
    end_mirroring(copy);
    play(3);
    expect_writers(WRITERS_ACCIDENT, "inland");
    assert_int_equal(moved_of(HARBOR), MOVED_NOTHING);
    assert_int_equal(moved_of(INLAND), MOVED_NOTHING);
    assert_int_equal(view_kept_consumers(MODEL), 1);
    expect_next("fence ORDERS in inland", "plan fence --from inland --streams ORDERS");
    restart(true);
    expect_writers(WRITERS_ACCIDENT, "inland");

    copy->subjects = FENCED;
    restart(false);
    expect_writers(WRITERS_NO_CAUSE, NULL);
    expect_next("a mirror again", "plan demote --from inland --streams ORDERS");
    demote(copy, "$JS.hub.API");
    play(5);
    expect_next("nothing to do", "");
}

/* The notes are reported after the stream, and so its promotion looks like an accident at first. */
static void a_note_names_the_winner(void **state)
{
    static char notes[256];
    (void)state;
    (void)snprintf(notes, sizeof(notes),
                   "{\"promoted.ORDERS\":\"{\\\"from\\\":\\\"harbor\\\",\\\"origin\\\":"
                   "\\\"ORDERS\\\",\\\"seq\\\":97,\\\"at\\\":%lld}\"}",
                   (long long)wired.world.at_ns);
    end_mirroring(copy);
    wired.streams[2] =
        (struct wired_stream){"APP", "FARSHORE_PAIRS", INLAND_SERVER,
                              .subjects = "_FARSHORE.pairs.unused", .metadata = notes};
    play(3);
    expect_writers(WRITERS_NOT_FENCED, "harbor");
    restart(false);
    expect_writers(WRITERS_NOT_FENCED, "harbor");
    assert_int_equal(row_in(HARBOR)->successor_seq, 97);
}

static void a_promotion_as_the_origin_dies_is_no_accident(void **state)
{
    (void)state;
    wired_kill(&wired, "harbor");
    end_mirroring(copy);
    play(25);
    assert_null(row_in(INLAND)->successor);
    assert_string_equal(row_in(HARBOR)->successor, "ORDERS");
    assert_int_equal(row_in(HARBOR)->successor_seq, 100);
}

static void two_holders_of_a_lock_stay_an_alarm_after_the_fence(void **state)
{
    struct alarms_view alarms;
    (void)state;
    origin->name = copy->name = copy->origin = "KV_LOCKS";
    restart(false);
    wired_kill(&wired, "harbor");
    play(25);
    end_mirroring(copy);
    play(10);
    origin->last_ts_ns = wired.world.at_ns;
    origin->subjects = "_FENCED.KV_LOCKS.>";
    revive("harbor");
    play(30);
    restart(true);
    view_alarms(MODEL, &alarms);
    assert_false(view_has_two_writers(MODEL));
    assert_int_equal(alarms.counts[ALARM_TWO_WRITERS], 1);
    assert_string_equal(alarms.first[ALARM_TWO_WRITERS].from, "harbor");
    world_post(&wired.world, &(struct event){.type = EVT_ACKNOWLEDGED,
                                             .u.acknowledged = {"ann", wired.world.at_ns}});
    play(3);
    expect_writers(WRITERS_NO_CAUSE, NULL);
}

static void an_undone_fence_is_named(void **state)
{
    (void)state;
    fail_over();
    origin->subjects = FENCED;
    revive("harbor");
    play(3);
    expect_writers(WRITERS_NO_CAUSE, NULL);
    origin->subjects = NULL;
    play(3);
    expect_writers(WRITERS_FENCE_UNDONE, "harbor");
}

static void without_evidence_no_loser_is_named(void **state)
{
    (void)state;
    end_mirroring(copy);
    restart(false);
    expect_writers(WRITERS_UNKNOWN, "inland");
    expect_next("that its clients should not use", "");
    origin->subjects = FENCED;
    play(3);
    assert_string_equal(row_in(HARBOR)->successor, "ORDERS");
    assert_null(row_in(INLAND)->successor);
}

static void a_record_about_an_earlier_stream_is_no_evidence(void **state)
{
    (void)state;
    switch_over(origin, copy);
    switch_over(copy, origin);
    end_mirroring(copy);
    restart(false);
    expect_writers(WRITERS_UNKNOWN, "inland");
}

static void a_fence_overrules_the_record(void **state)
{
    (void)state;
    fail_over();
    revive("harbor");
    copy->subjects = FENCED;
    play(3);
    assert_null(row_in(HARBOR)->successor);
    copy->subjects = NULL;
    play(3);
    expect_writers(WRITERS_FENCE_UNDONE, "inland");
}

static void a_mirror_of_another_name_is_paired_too(void **state)
{
    (void)state;
    copy->name = "ORDERS_DR";
    restart(false);
    fail_over();
    revive("harbor");
    restart(false);
    expect_writers(WRITERS_NOT_FENCED, "harbor");
    assert_string_equal(row_in(HARBOR)->successor, "ORDERS_DR");
}

static void each_region_may_have_its_own_stream_of_a_name(void **state)
{
    (void)state;
    end_mirroring(copy);
    copy->subjects = "orders-inland.>";
    wired.streams[2] = (struct wired_stream){"APP", "$MQTT_msgs", HARBOR, .last_seq = 1};
    wired.streams[3] = (struct wired_stream){"APP", "$MQTT_msgs", INLAND_SERVER, .last_seq = 1};
    restart(false);
    expect_writers(WRITERS_NO_CAUSE, NULL);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_mirror_of_the_same_name_is_promoted),
        TEST(a_bucket_of_the_same_name_needs_no_keep_names),
        TEST(a_mirror_is_never_linked_to_another_account),
        TEST(single_servers_need_no_meta_leader),
        TEST(an_origin_that_was_never_seen_is_in_the_other_domain),
        TEST(a_handover_gives_a_new_process_the_same_failover),
        TEST(next_follows_the_whole_incident),
        TEST(a_new_process_reads_the_successor_from_the_record),
        TEST(a_handover_outlasts_a_wiped_record),
        TEST(a_write_probe_speaks_only_for_its_own_region),
        TEST(a_switchover_and_its_reverse_raise_no_alarm),
        TEST(a_config_from_before_the_fence_raises_no_alarm),
        TEST(swapped_roles_hold_while_the_origins_were_never_seen),
        TEST(a_dead_standby_is_not_failed_over_by_an_old_record),
        TEST(an_accidental_promotion_makes_the_standby_the_loser),
        TEST(a_note_names_the_winner),
        TEST(a_promotion_as_the_origin_dies_is_no_accident),
        TEST(two_holders_of_a_lock_stay_an_alarm_after_the_fence),
        TEST(an_undone_fence_is_named),
        TEST(without_evidence_no_loser_is_named),
        TEST(a_record_about_an_earlier_stream_is_no_evidence),
        TEST(a_fence_overrules_the_record),
        TEST(a_mirror_of_another_name_is_paired_too),
        TEST(each_region_may_have_its_own_stream_of_a_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
