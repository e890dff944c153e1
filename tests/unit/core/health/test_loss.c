/*
 * test_loss.c - what a promotion would lose: the range holds the truth, unknown stays unknown.
 *
 * test_loss_play.c kills a region at any moment.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#include "core/health/mirrors/shortfall.h"
#include "core/model/model_impl.h"
#include "farshore/core/advice/advice.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/events/outage_record.h"
#include "support/core/mirror_world.h"

#define MIRROR "AGENTESE_MIRROR"
#define ORIGIN "AGENTESE"

static int setup(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world.leader = 6;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

static void seconds_of(uint64_t *seq, uint64_t rate, unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        world_second(&world);
        *seq += rate;
        origin_is_at(*seq);
        mirror_is_at(*seq, 100 * WORLD_MS);
    }
}

static void config_of(const char *stream, const char *origin, const char *raw)
{
    struct event event = {.type = EVT_STREAM_CONFIG};
    event.u.stream_config = (struct evt_stream_config){.server = "rg1-n1",
                                                       .cluster = "rg1",
                                                       .account = "APP",
                                                       .stream = stream,
                                                       .origin = origin,
                                                       .retention = "limits",
                                                       .raw = raw};
    world_post(&world, &event);
}

static void write_is(const char *via, enum write_result result, const char *stream)
{
    struct event event = {.type = EVT_WRITE};
    event.u.write = (struct evt_write){.via = via,
                                       .subject = "agentese.farshore-probe",
                                       .result = result,
                                       .stream = stream,
                                       .rtt_ns = WORLD_MS};
    world_post(&world, &event);
}

static void others_signs_of_life_let_a_loss_grow(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    seconds_of(&seq, 200, 5);
    for (unsigned i = 0; i < 60; i++) { /* only our own way to it is gone */
        world.is_deaf[0] = true;
        world_second(&world);
        mirror_is_at(seq, (int64_t)(i + 1) * NS_PER_S);
    }
    assert_true(mirror().loss.high >= 60 * 200 - 200);
}

static void what_we_could_not_have_heard_is_not_called_silence(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    seconds_of(&seq, 200, 5);
    world_pass(&world, 300 * NS_PER_S); /* we stood still */
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
    for (unsigned i = 0; i < 20; i++) {
        world_second(&world);
        mirror_is_at(seq, 320 * NS_PER_S);
    }
    assert_true(mirror().loss.high >= 300 * 200);
}

/* Cut off from the others it goes on with its clients, also when we lose sight of it. */
static void who_was_cut_off_goes_on_writing_out_of_sight(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    seconds_of(&seq, 200, 5);
    for (unsigned other = 1; other < 3; other++) {
        world.is_cut[0][other] = world.is_cut[other][0] = true;
    }
    for (unsigned i = 0; i < 10; i++) {
        world_second(&world);
        seq += 200;
        origin_is_at(seq);
        mirror_is_at(2000, (int64_t)(i + 1) * NS_PER_S);
    }
    world.is_deaf[0] = true;
    world_conn(&world, "rg1", CONN_LOST);
    for (unsigned i = 0; i < 60; i++) {
        world_second(&world);
        mirror_is_at(2000, (int64_t)(i + 11) * NS_PER_S);
    }
    assert_true(mirror().loss.high >= 70 * 200);
}

static void one_sample_tells_no_loss(void **state)
{
    (void)state;
    world_round(&world);
    origin_is_at(50000);
    mirror_is_at(50000, 0);
    assert_false(mirror().loss.is_known);
    assert_true(mirror().loss.high < 0);
    assert_true(mirror().loss.sample_age_ns >= 0);
    world_second(&world);
    origin_is_at(52000);
    mirror_is_at(52000, 0);
    assert_true(mirror().loss.is_known);
    assert_true(mirror().loss.high >= 2000);
}

/* The last server of a sick region reports at once, and the observer's state may come later. */
static void expect_rate_after_follower(uint64_t follower_seq)
{
    struct event follower = world_stream("APP", ORIGIN, 0, follower_seq);
    follower.u.stream.is_leader = false;
    world_round(&world);
    world_post(&world, &follower);
    mirror_is_at(2000, 0);
    world_post(&world, &(struct event){.type = EVT_PAST_STREAM,
                                       .u.past_stream = {.account = "APP",
                                                         .stream = ORIGIN,
                                                         .cluster = "rg1",
                                                         .age_ns = NS_PER_S,
                                                         .config_age_ns = -1,
                                                         .created_ns = follower.u.stream.created_ns,
                                                         .last_seq = 3000,
                                                         .peak_per_s = 500,
                                                         .samples = "3000@0 2500@1000"}});
    assert_true(mirror().loss.is_known);
    assert_true(mirror().loss.high >= 1500);
}

static void a_followers_report_does_not_displace_the_observers_rate(void **state)
{
    (void)state;
    expect_rate_after_follower(3000);
}

static void a_lagging_followers_report_does_not_displace_the_observers_end(void **state)
{
    (void)state;
    expect_rate_after_follower(2000);
}

/* 1000 in the mirror; the origin fell back to 990 and wrote the same numbers again. */
static void what_a_thrown_back_origin_wrote_again_is_lost_for_good(void **state)
{
    (void)state;
    uint64_t seq = 990;
    seconds_of(&seq, 2, 5);
    mirror_is_at(1000, 0);
    origin_is_at(1000);
    world_second(&world);
    origin_is_at(990);
    mirror_is_at(1000, 0);
    for (uint64_t last = 991; last <= 1030; last++) {
        world_second(&world);
        origin_is_at(last);
        mirror_is_at(last > 1000 ? last : 1000, 0);
        struct loss_view loss = mirror().loss;
        int64_t truth = last < 1000 ? (int64_t)last - 990 : 10;
        assert_int_equal(mirror().origin_break, ORIGIN_THROWN_BACK);
        assert_true(!loss.is_known || (loss.low <= truth && loss.high >= truth));
        assert_true(last < 993 || loss.is_known);
        assert_true(last < 1005 || loss.low == 10);
    }
}

static void replica_reports(unsigned server, const char *group, int64_t created_ns, uint64_t seq)
{
    struct event event = world_stream("APP", "AGENTESE", server, seq);
    event.u.stream.is_leader = server == 0;
    event.u.stream.group = group;
    event.u.stream.created_ns = created_ns;
    world_post(&world, &event);
}

static void a_recreation_is_noticed_although_a_follower_reports_it_first(void **state)
{
    (void)state;
    uint64_t seq = 990;
    seconds_of(&seq, 2, 5);
    replica_reports(0, "S-R3F-old", 77, seq);
    mirror_is_at(seq, 0);
    world_second(&world);
    replica_reports(1, "S-R3F-new", 99, 2);
    replica_reports(0, "S-R3F-new", 99, 2);
    assert_int_equal(mirror().origin_break, ORIGIN_RECREATED);
}

static void mirror_reports(const char *group, int64_t created_ns, uint64_t seq)
{
    struct event event = world_stream("APP", MIRROR, 3, seq);
    event.u.stream.group = group;
    event.u.stream.created_ns = created_ns;
    world_post(&world, &event);
    event = world_mirror("APP", MIRROR, ORIGIN, 0);
    world_post(&world, &event);
}

static void a_rollback_does_not_affect_a_mirror_that_was_replaced_after_it(void **state)
{
    (void)state;
    origin_is_at(1000);
    mirror_reports("S-R3F-old", 77, 1000);
    world_second(&world);
    origin_is_at(990);
    mirror_reports("S-R3F-old", 77, 1000);
    assert_int_equal(mirror().origin_break, ORIGIN_THROWN_BACK);
    world_second(&world);
    origin_is_at(1010);
    mirror_reports(NULL, 78, 1010); /* a restarted server reports a slightly later time */
    assert_int_equal(mirror().origin_break, ORIGIN_THROWN_BACK);
    world_second(&world);
    origin_is_at(1020);
    mirror_reports("S-R3F-new", world.model->at_ns, 1020);
    assert_int_equal(mirror().origin_break, ORIGIN_WHOLE);
}

/* Before nats-server 2.12, a failover restores the origin, and its next move changes its time. */
static void a_later_creation_time_does_not_revive_a_recreation(void **state)
{
    (void)state;
    replica_reports(0, "S-R3F-old", 70, 1000);
    mirror_reports("S-R3F-first", 80, 1000);
    world_second(&world);
    replica_reports(0, "S-R3F-new", 90, 1000);
    assert_int_equal(mirror().origin_break, ORIGIN_RECREATED);
    world_second(&world);
    replica_reports(0, "S-R3F-new", 90, 1000);
    mirror_reports("S-R3F-second", 100, 1000);
    assert_int_equal(mirror().origin_break, ORIGIN_WHOLE);
    world_second(&world);
    replica_reports(0, "S-R3F-new", 110, 1000);
    assert_int_equal(mirror().origin_break, ORIGIN_WHOLE);
}

/* ---- what is said ---- */

static void loss_of_an_origin_never_seen_is_unknown(void **state)
{
    (void)state;
    world_round(&world);
    mirror_is_at(100, 0);
    struct loss_view loss = mirror().loss;
    assert_false(loss.is_known);
    assert_true(loss.high < 0);
    assert_int_equal(loss.rpo_ns, -1);
    assert_int_equal(loss.sample_age_ns, -1);
}

static void a_deleted_mirror_has_no_loss_that_is_known(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    seconds_of(&seq, 10, 3);
    for (unsigned i = 0; i < 4; i++) {
        world_second(&world);
        origin_is_at(seq);
        for (unsigned server = 3; server < 6; server++) {
            struct event event = {.type = EVT_STREAMS};
            event.u.streams = (struct evt_streams){
                .server = world_server_name(server), .cluster = "rg2", .is_complete = true};
            world_post(&world, &event);
        }
    }
    assert_non_null(strstr(mirror().error, "deleted"));
    assert_false(mirror().loss.is_known);
    assert_true(mirror().loss.sample_age_ns >= 0);
}

static void without_contact_nothing_is_certainly_lost_or_kept(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    seconds_of(&seq, 0, 70);
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
    for (unsigned i = 0; i < 20; i++) {
        world_second(&world);
        mirror_is_at(seq, (int64_t)(i + 1) * NS_PER_S);
        assert_int_equal(mirror().loss.low, 0);
        assert_true(mirror().loss.high >= 1);
    }
}

static void a_write_probe_that_is_taken_shows_that_loss_grows(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    seconds_of(&seq, 20, 5);
    for (unsigned i = 0; i < 5; i++) { /* its servers answer nobody, its stream takes writes */
        world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
        world_second(&world);
        mirror_is_at(seq, (int64_t)(i + 1) * NS_PER_S);
    }
    assert_false(mirror().loss.is_growing);
    int64_t high = mirror().loss.high - mirror().loss.in_silence;
    write_is("rg3", WRITE_TAKEN, "OTHER");
    assert_false(mirror().loss.is_growing);
    write_is("rg3", WRITE_TAKEN, ORIGIN);
    struct loss_view loss = mirror().loss;
    assert_true(loss.is_growing);
    assert_int_equal(loss.growing_per_s, 20);
    assert_true(loss.high - loss.in_silence >= high + 5 * 20 - 20); /* it lived until now */
    world_seconds(&world, 5);
    write_is("rg3", WRITE_TIMEOUT, NULL);
    assert_false(mirror().loss.is_growing);
}

static void a_fresh_origin_that_its_mirror_does_not_hear_grows(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    seconds_of(&seq, 30, 5);
    uint64_t stuck = seq;
    for (unsigned i = 0; i < 5; i++) {
        world_second(&world);
        seq += 30;
        origin_is_at(seq);
        mirror_is_at(stuck, (int64_t)(i + 1) * NS_PER_S);
    }
    struct loss_view loss = mirror().loss;
    assert_true(loss.is_growing);
    assert_int_equal(loss.growing_per_s, 30);
    assert_int_equal(loss.low, 150);
}

static void rpo_is_the_age_of_the_first_message_that_is_missing(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    seconds_of(&seq, 10, 5);
    uint64_t stuck = seq;
    for (unsigned i = 0; i < 4; i++) { /* four seconds behind when the region dies */
        world_second(&world);
        seq += 10;
        origin_is_at(seq);
        mirror_is_at(stuck, (int64_t)(i + 1) * NS_PER_S);
    }
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
    for (unsigned i = 0; i < 30; i++) {
        world_second(&world);
        mirror_is_at(stuck, (int64_t)(i + 5) * NS_PER_S);
    }
    struct loss_view loss = mirror().loss;
    assert_int_equal(loss.low, 40);
    assert_true(loss.rpo_ns == 5 * NS_PER_S); /* and the second that it may have lived on */
    assert_false(loss.is_rpo_at_least);
}

static void rpo_beyond_what_was_seen_is_a_lower_bound(void **state)
{
    (void)state;
    world_round(&world);
    for (unsigned i = 0; i < 3; i++) {
        world_second(&world);
        struct event event = world_stream("APP", ORIGIN, 0, 5000 + i * 10);
        event.u.stream.last_ts_ns = world.at_ns;
        world_post(&world, &event);
        event = world_stream("APP", MIRROR, 3, 100);
        event.u.stream.last_ts_ns = world.at_ns - 600 * NS_PER_S;
        world_post(&world, &event);
        event = world_mirror("APP", MIRROR, ORIGIN, 600 * NS_PER_S);
        world_post(&world, &event);
    }
    assert_true(mirror().loss.is_rpo_at_least);
    assert_true(mirror().loss.rpo_ns >= 600 * NS_PER_S);
}

/* ---- what a mirror does not follow ---- */

static void a_purge_is_named_and_stays_named_while_the_mirror_holds_more(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    seconds_of(&seq, 10, 2);
    config_of(ORIGIN, NULL, "{\"retention\":\"limits\",\"max_age\":0}");
    seconds_of(&seq, 10, 2);
    assert_int_equal(mirror().origin_break, ORIGIN_WHOLE);
    world_second(&world);
    struct event event = world_stream("APP", ORIGIN, 0, seq + 5);
    event.u.stream.first_seq = seq + 1;
    event.u.stream.msgs = 5;
    world_post(&world, &event);
    mirror_is_at(seq + 5, 0);
    assert_int_equal(mirror().origin_break, ORIGIN_PURGED);
    assert_true(world_has_change(&world, "origin AGENTESE was purged: 1,040 messages"));
    assert_int_equal(mirror().loss.low, 0);
}

static void a_purge_is_named_though_the_config_came_before_the_mirror_was_known(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    world_round(&world);
    config_of(ORIGIN, NULL, NULL); /* the origin's region answered first */
    seconds_of(&seq, 10, 2);
    world_second(&world);
    struct event event = world_stream("APP", ORIGIN, 0, seq + 5);
    event.u.stream.first_seq = seq + 1;
    event.u.stream.msgs = 5;
    world_post(&world, &event);
    mirror_is_at(seq + 5, 0);
    assert_int_equal(mirror().origin_break, ORIGIN_PURGED);
}

static void a_work_queue_that_empties_itself_was_not_purged(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    seconds_of(&seq, 10, 2);
    struct event config = {.type = EVT_STREAM_CONFIG};
    config.u.stream_config = (struct evt_stream_config){.server = "rg1-n1",
                                                        .cluster = "rg1",
                                                        .account = "APP",
                                                        .stream = ORIGIN,
                                                        .retention = "workqueue",
                                                        .raw = "{\"max_age\":0}"};
    world_post(&world, &config);
    world_second(&world);
    struct event event = world_stream("APP", ORIGIN, 0, seq);
    event.u.stream.first_seq = seq + 1;
    event.u.stream.msgs = 0;
    world_post(&world, &event);
    mirror_is_at(seq, 0);
    assert_int_equal(mirror().origin_break, ORIGIN_WHOLE);
}

static void all_of_a_recreated_origin_may_be_missing(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    seconds_of(&seq, 10, 3);
    for (uint64_t i = 1; i <= 3; i++) {
        world_second(&world);
        struct event event = world_stream("APP", ORIGIN, 0, 50 * i);
        event.u.stream.created_ns = 99;
        world_post(&world, &event);
        mirror_is_at(seq, 0);
    }
    struct mirror_view view = mirror();
    assert_int_equal(view.origin_break, ORIGIN_RECREATED);
    assert_true(world_has_change(&world, "was reset: it was recreated"));
    assert_int_equal(view.loss.low, 150);
    assert_true(view.loss.high >= 200);
    assert_int_equal(view.holes.trust, TRUST_UNKNOWN);
    struct event event = world_stream("APP", MIRROR, 3, 150); /* the mirror is made again too */
    event.u.stream.created_ns = 120;
    world_post(&world, &event);
    assert_int_equal(mirror().origin_break, ORIGIN_WHOLE);
}

/* Seconds in which the origin has a new creation time, and both have a last message of these times. */
static enum origin_break recreate(uint64_t seq, int64_t origin_ns, int64_t mirror_ns)
{
    for (unsigned i = 0; i < 3; i++) {
        world_second(&world);
        struct event event = world_stream("APP", ORIGIN, 0, seq);
        event.u.stream.created_ns = 99;
        event.u.stream.last_ts_ns = origin_ns;
        world_post(&world, &event);
        event = world_stream("APP", MIRROR, 3, seq);
        event.u.stream.last_ts_ns = mirror_ns;
        world_post(&world, &event);
    }
    assert_true(world_has_change(&world, "was reset: it was recreated"));
    return mirror().origin_break;
}

static void an_origin_that_was_restored_with_all_messages_keeps_its_mirror(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    seconds_of(&seq, 10, 3);
    assert_int_equal(recreate(seq, 80, 80), ORIGIN_WHOLE);
}

static void so_does_one_whose_mirror_never_had_a_message(void **state)
{
    (void)state;
    uint64_t seq = 0;
    seconds_of(&seq, 0, 3);
    assert_int_equal(recreate(0, 0, 0), ORIGIN_WHOLE);
}

/* An older backup that has overtaken the mirror leaves the same last message, too. */
static void a_newer_last_message_needs_a_recorded_comparison(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    seconds_of(&seq, 10, 3);
    assert_int_equal(recreate(seq, 120, 80), ORIGIN_RECREATED);
    assert_int_equal(recreate(seq + 1, 130, 130), ORIGIN_RECREATED);
    config_of(MIRROR, ORIGIN, "{\"metadata\":{\"farshore.compared\":\"1970-01-01T00:00:01Z\"}}");
    assert_int_equal(mirror().origin_break, ORIGIN_WHOLE);
}

static void holes_show_beside_a_lag(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    seconds_of(&seq, 10, 3);
    struct event event = world_stream("APP", MIRROR, 3, seq - 20);
    event.u.stream.msgs -= 4;
    world_post(&world, &event);
    assert_int_equal(mirror().holes.number, 4);
    assert_int_equal(mirror().holes.trust, TRUST_OK);
}

static int64_t most_missing(int64_t origin_gaps, int64_t mirror_gaps)
{
    struct event origin = world_stream("APP", ORIGIN, 0, 1030);
    struct event copy = world_stream("APP", MIRROR, 3, 1030);
    origin.u.stream.msgs -= origin_gaps;
    copy.u.stream.msgs -= mirror_gaps;
    world_post(&world, &origin);
    world_post(&world, &copy);
    return shortfall_of(world.model, &world.model->mirrors[0]).high;
}

static void the_gap_of_an_earlier_failover_is_no_loss(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    seconds_of(&seq, 10, 3);
    config_of(ORIGIN, NULL, "{\"retention\":\"limits\"}");
    assert_int_equal(most_missing(400, 400), 0);
    assert_int_equal(most_missing(403, 400), 0); /* the mirror keeps what its origin has purged */
    assert_true(most_missing(403, 404) > 0);
}

static void put_handover(void *context, const struct event *event)
{
    if (event->type == EVT_PAST_STREAM && event->u.past_stream.skipped > 0) {
        *(struct event *)context = *event;
    }
}

static void a_later_purge_does_not_hide_what_the_mirror_lacks(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    struct event handed = {0};
    seconds_of(&seq, 10, 3);
    config_of(ORIGIN, NULL, "{\"retention\":\"limits\"}");
    assert_true(most_missing(400, 402) >= 2);
    assert_int_equal(most_missing(402, 402), 2);
    assert_int_equal(most_missing(450, 402), 2);

    hand_over_emit(world.model, HAND_OVER_STREAMS, &(struct event_sink){&handed, put_handover});
    world.model->streams[world.model->mirrors[0].origin].skipped_at_ns = 0; /* a new process */
    assert_int_equal(most_missing(450, 402), 0);
    world_post(&world, &handed);
    assert_int_equal(most_missing(450, 402), 2);
}

/* ---- limits ---- */

static void a_streams_own_limits_go_before_the_objective(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    seconds_of(&seq, 10, 5);
    uint64_t stuck = seq;
    for (unsigned i = 0; i < 5; i++) {
        world_second(&world);
        seq += 10;
        origin_is_at(seq);
        mirror_is_at(stuck, 100 * WORLD_MS);
    }
    struct mirror_view view = mirror(); /* 50 messages and 5 s behind */
    assert_int_equal(view_mirror_limit(&view, 180 * NS_PER_S), LIMIT_KEPT);
    assert_int_equal(view_mirror_limit(&view, 4 * NS_PER_S), LIMIT_TIME);
    config_of(MIRROR, ORIGIN, "{\"metadata\":{\"io.nats.monitor.lag-critical\":\"50\"}}");
    view = mirror();
    assert_int_equal(view_mirror_limit(&view, 180 * NS_PER_S), LIMIT_MESSAGES);
    config_of(MIRROR, ORIGIN, "{\"metadata\":{\"io.nats.monitor.lag-critical\":\"51\"}}");
    view = mirror();
    assert_int_equal(view_mirror_limit(&view, 4 * NS_PER_S), LIMIT_KEPT);
    config_of(MIRROR, ORIGIN, "{\"metadata\":{\"io.nats.monitor.lag-critical\":\"x\"}}");
    view = mirror();
    assert_int_equal(view_mirror_limit(&view, 180 * NS_PER_S), LIMIT_BAD);
    config_of(MIRROR, ORIGIN, "{\"metadata\":{\"io.nats.monitor.seen-critical\":\"50ms\"}}");
    view = mirror();
    assert_int_equal(view_mirror_limit(&view, 180 * NS_PER_S), LIMIT_SEEN);
    config_of(MIRROR, ORIGIN, "{}");
    mirror_is_at(stuck, 2 * NS_PER_S); /* stalled: never within limits */
    view = mirror();
    assert_int_equal(view_mirror_limit(&view, 180 * NS_PER_S), LIMIT_STATE);
}

/* Its last sequence stands still until a message comes that it takes; the others it will never have. */
static void a_mirror_of_a_part_is_neither_behind_nor_complete(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    seconds_of(&seq, 200, 3);
    struct event config = {.type = EVT_STREAM_CONFIG};
    config.u.stream_config = (struct evt_stream_config){
        .server = "rg2-n1",
        .cluster = "rg2",
        .account = "APP",
        .stream = MIRROR,
        .origin = ORIGIN,
        .retention = "limits",
        .raw = "{\"name\":\"AGENTESE_MIRROR\",\"mirror\":{\"name\":\"AGENTESE\","
               "\"filter_subject\":\"agentese.paid.>\"}}"};
    world_post(&world, &config);
    for (unsigned i = 0; i < 10; i++) {
        world_second(&world);
        seq += 200;
        origin_is_at(seq);
        mirror_is_at(1600, 100 * WORLD_MS);
    }
    assert_int_equal(mirror().state, MIRROR_CAUGHT_UP);
    assert_false(mirror().loss.is_known);
    assert_non_null(strstr(mirror().hint, "only a part"));
}

/* ---- the total of many streams ---- */

#define MANY 40

/* One second, in which `count` streams get a message each, beginning with `first`. */
static void second_of_many(uint64_t seqs[MANY], unsigned first, unsigned count)
{
    world_second(&world);
    for (unsigned i = 0; i < MANY; i++) {
        char origin[16], copy[16];
        (void)snprintf(origin, sizeof(origin), "S%u", i);
        (void)snprintf(copy, sizeof(copy), "S%u_MIRROR", i);
        seqs[i] += i >= first && i < first + count ? 1 : 0;
        struct event events[] = {
            world_stream("APP", origin, 0, seqs[i]), world_stream("APP", copy, 3, seqs[i]),
            world_mirror("APP", copy, origin, world.is_alive[0] ? WORLD_MS : 60 * NS_PER_S)};
        for (size_t e = world.is_alive[0] ? 0 : 1; e < 3; e++) {
            world_post(&world, &events[e]);
        }
    }
}

static struct total_loss_view total(void)
{
    struct total_loss_view loss;
    view_total_loss(world.model, SIZE_MAX, &loss);
    return loss;
}

/* In each second, so many streams are written to. Then the region is silent for 20 s. */
static void freeze_many(unsigned at_once)
{
    uint64_t seqs[MANY] = {0};
    for (unsigned i = 0; i < MANY; i++) {
        second_of_many(seqs, i * at_once % MANY, at_once);
    }
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
    for (unsigned i = 0; i < 20; i++) {
        second_of_many(seqs, 0, 0);
    }
}

static void idle_streams_share_one_message_a_second(void **state)
{
    (void)state;
    freeze_many(0);
    assert_int_equal(total().low, 0);
    assert_in_range(total().high, 20, 16 + 20);
    assert_int_equal(total().may_grow_per_s, 1);
    /* Any of them may have had those, and its sequence gap follows from its own bound. */
    assert_in_range(world_mirror_view(&world, "APP", "S39_MIRROR").loss.high, 20, 25);
}

static void streams_that_take_turns_count_with_their_common_rate(void **state)
{
    (void)state;
    freeze_many(2);
    assert_in_range(total().high, 2 * 20, 3 * 2 * 20);
}

static void streams_that_write_together_all_count(void **state)
{
    (void)state;
    freeze_many(MANY);
    assert_in_range(total().high, MANY * 20, MANY * 25);
}

static void post_loss_record(void *context, const struct event *event)
{
    struct event copy = *event;
    if (event->type == EVT_OUTAGE || event->type == EVT_OUTAGE_LOSS) {
        world_post(context, &copy);
    }
}

static void the_shared_record_has_the_regions_rate(void **state)
{
    (void)state;
    freeze_many(2);
    int64_t high = total().high;
    outage_record_emit(world.model, "writer", &(struct event_sink){&world, post_loss_record});
    world.model->regions[model_find_region(world.model, "rg1")].writes = (struct region_writes){0};
    assert_true(world_mirror_view(&world, "APP", "S0_MIRROR").loss.is_shared);
    assert_int_equal(total().high, high);
}

static void a_finished_reconcile_leaves_no_peak_but_an_application_does(void **state)
{
    char id[64];
    uint64_t seq = 1000;
    (void)state;
    seconds_of(&seq, 10, 5);
    seconds_of(&seq, 100, 1);
    seconds_of(&seq, 10, 5);
    int64_t before = total().high;
    const time_t now = (time_t)(model_at_ns(world.model) / NS_PER_S);
    (void)strftime(id, sizeof(id), "%Y%m%dT%H%M%SZ-reconcile-9f3a", gmtime(&now));
    struct event run = {.type = EVT_RUN,
                        .u.run = {.run = id, .verb = "reconcile", .state = ACT_RUNNING}};
    world_post(&world, &run);
    seconds_of(&seq, 5000, 2);
    run.u.run.state = ACT_DONE;
    world_post(&world, &run);
    assert_true(total().high >= 5000);
    seconds_of(&seq, 10, 8);
    assert_int_equal(total().high, before);
    assert_in_range(mirror().loss.region_per_s, 10, 200);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(idle_streams_share_one_message_a_second),
        TEST(streams_that_take_turns_count_with_their_common_rate),
        TEST(streams_that_write_together_all_count),
        TEST(the_shared_record_has_the_regions_rate),
        TEST(a_finished_reconcile_leaves_no_peak_but_an_application_does),
        cmocka_unit_test_setup_teardown(others_signs_of_life_let_a_loss_grow, setup, teardown),
        cmocka_unit_test_setup_teardown(what_we_could_not_have_heard_is_not_called_silence, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(one_sample_tells_no_loss, setup, teardown),
        cmocka_unit_test_setup_teardown(
            a_recreation_is_noticed_although_a_follower_reports_it_first, setup, teardown),
        cmocka_unit_test_setup_teardown(what_a_thrown_back_origin_wrote_again_is_lost_for_good,
                                        setup, teardown),
        TEST(a_followers_report_does_not_displace_the_observers_rate),
        TEST(a_lagging_followers_report_does_not_displace_the_observers_end),
        TEST(a_rollback_does_not_affect_a_mirror_that_was_replaced_after_it),
        TEST(a_later_creation_time_does_not_revive_a_recreation),
        TEST(who_was_cut_off_goes_on_writing_out_of_sight),
        TEST(a_mirror_of_a_part_is_neither_behind_nor_complete),
        TEST(loss_of_an_origin_never_seen_is_unknown),
        TEST(a_deleted_mirror_has_no_loss_that_is_known),
        TEST(without_contact_nothing_is_certainly_lost_or_kept),
        TEST(a_write_probe_that_is_taken_shows_that_loss_grows),
        TEST(a_fresh_origin_that_its_mirror_does_not_hear_grows),
        TEST(rpo_is_the_age_of_the_first_message_that_is_missing),
        TEST(rpo_beyond_what_was_seen_is_a_lower_bound),
        TEST(a_purge_is_named_and_stays_named_while_the_mirror_holds_more),
        TEST(a_purge_is_named_though_the_config_came_before_the_mirror_was_known),
        TEST(a_work_queue_that_empties_itself_was_not_purged),
        TEST(all_of_a_recreated_origin_may_be_missing),
        TEST(an_origin_that_was_restored_with_all_messages_keeps_its_mirror),
        TEST(so_does_one_whose_mirror_never_had_a_message),
        TEST(a_newer_last_message_needs_a_recorded_comparison),
        TEST(holes_show_beside_a_lag),
        TEST(the_gap_of_an_earlier_failover_is_no_loss),
        TEST(a_later_purge_does_not_hide_what_the_mirror_lacks),
        TEST(a_streams_own_limits_go_before_the_objective),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
