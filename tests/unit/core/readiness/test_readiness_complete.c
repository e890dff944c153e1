/*
 * test_readiness_complete.c - whether a mirror has all that its origin has, up to its last message.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "support/core/ready_world.h"

static void post_origin(uint64_t seq, int64_t created_ns)
{
    struct event event = world_stream("APP", "AGENTESE", 0, seq);
    event.u.stream.created_ns = created_ns;
    world_post(&world, &event);
}

static void post_copy(uint64_t seq)
{
    struct event event = world_stream("APP", "AGENTESE_MIRROR", 3, seq);
    world_post(&world, &event);
    event = world_mirror("APP", "AGENTESE_MIRROR", "AGENTESE", 100 * WORLD_MS);
    world_post(&world, &event);
}

/* As a survey that begins now would find them. */
static void survey_finds(uint64_t origin_seq, uint64_t mirror_seq)
{
    stream("AGENTESE")->last_seq = origin_seq;
    stream("AGENTESE")->msgs = (int64_t)origin_seq;
    stream("AGENTESE_MIRROR")->last_seq = mirror_seq;
    stream("AGENTESE_MIRROR")->msgs = (int64_t)mirror_seq;
}

/* ---- what the origin went through ---- */

/* Its mirror holds 1..1030 of the old one, and counts alone say that nothing is missing. */
static void an_origin_that_was_made_again_stops(void **state)
{
    (void)state;
    ready_world_begin(7);
    post_mirror(1030, 1030, 100 * WORLD_MS);
    for (uint64_t i = 1; i <= 3; i++) {
        world_second(&world);
        post_origin(50 * i, 99);
        post_copy(1030);
    }
    survey_finds(150, 1030);
    expect_text("complete", READY_STOP, "was deleted and created again");
    expect_text("complete", READY_STOP, "delete the mirror and create it again");
    ready_world_end();
}

static void an_origin_that_was_made_again_before_we_looked_stops(void **state)
{
    (void)state;
    ready_world_begin(7);
    for (unsigned i = 0; i < 5; i++) {
        world_second(&world);
        struct event event = world_stream("APP", "NEW", 0, 150);
        event.u.stream.created_ns = 99;
        world_post(&world, &event);
        event = world_stream("APP", "NEW_MIRROR", 3, 1030);
        world_post(&world, &event);
        event = world_mirror("APP", "NEW_MIRROR", "NEW", 100 * WORLD_MS);
        world_post(&world, &event);
        post_mirror(1014, 1014, 100 * WORLD_MS);
    }
    struct ready_stream *origin = add_stream("NEW", "rg1", "new.>", NULL);
    origin->last_seq = 150;
    origin->msgs = 150;
    add_stream("NEW_MIRROR", "rg2", NULL, "NEW");
    expect_text("complete", READY_STOP, "was deleted and created again");
    ready_world_end();
}

/* It lost 900..1014 in a crash: the mirror has them, and never takes what comes in their place. */
static void an_origin_that_was_thrown_back_warns_and_stops_when_it_wrote_on(void **state)
{
    (void)state;
    ready_world_begin(7);
    world_second(&world);
    post_origin(900, 77);
    post_copy(1014);
    survey_finds(900, 1014);
    expect_text("complete", READY_WARN, "lost its newest messages");
    expect_text("complete", READY_WARN, "nats stream backup");
    world_second(&world);
    post_origin(940, 77);
    post_copy(1014);
    survey_finds(940, 1014);
    expect_text("complete", READY_STOP, "in their place (40 so far)");
    world_second(&world);
    post_origin(1020, 77); /* past the mirror: the counts are equal again, the messages are not */
    post_copy(1020);
    survey_finds(1020, 1020);
    expect_text("complete", READY_STOP, "(114 so far)");
    ready_world_end();
}

/* Nobody saw it happen; but a mirror cannot be ahead of an origin that was asked after it. */
static void a_mirror_ahead_of_its_origin_is_unknown(void **state)
{
    (void)state;
    ready_world_begin(7);
    post_copy(1030); /* the origin's last sample is older: it may have grown */
    expect("complete", READY_GO);
    world_second(&world);
    post_origin(1014, 77);
    post_copy(1030);
    expect_text("complete", READY_UNKNOWN, "has 16 messages that its origin AGENTESE lacks");
    world_second(&world);
    post_origin(1031, 77);
    post_copy(1031);
    expect("complete", READY_GO);
    ready_world_end();
}

static void a_purged_origin_is_no_loss(void **state)
{
    (void)state;
    ready_world_begin(7);
    struct event config = {.type = EVT_STREAM_CONFIG};
    config.u.stream_config = (struct evt_stream_config){.server = "rg1-n1",
                                                        .cluster = "rg1",
                                                        .account = "APP",
                                                        .stream = "AGENTESE",
                                                        .subjects = "agentese.>",
                                                        .retention = "limits",
                                                        .raw = "{\"max_age\":0}"};
    world_post(&world, &config);
    post_mirror(1015, 1015, 100 * WORLD_MS);
    world_second(&world);
    struct event event = world_stream("APP", "AGENTESE", 0, 1020);
    event.u.stream.first_seq = 1016;
    event.u.stream.msgs = 5;
    world_post(&world, &event);
    post_copy(1020);
    survey_finds(1020, 1020);
    stream("AGENTESE")->first_seq = 1016;
    stream("AGENTESE")->msgs = 5;
    expect_text("complete", READY_GO, "AGENTESE was purged");
    ready_world_end();
}

/* ---- holes ---- */

static void holds(const char *name, uint64_t first_seq, uint64_t last_seq, int64_t msgs)
{
    stream(name)->first_seq = first_seq;
    stream(name)->last_seq = last_seq;
    stream(name)->msgs = msgs;
    sample_as_scanned(name);
}

static void holes_are_counted_whatever_the_lag(void **state)
{
    (void)state;
    ready_world_begin(7);
    holds("AGENTESE", 1, 1100, 1100);
    expect("complete", READY_GO); /* 86 behind, nothing missing */
    holds("AGENTESE_MIRROR", 1, 1014, 1010);
    expect_text("complete", READY_WARN, "lacks 4 messages");
    holds("AGENTESE", 1, 1100, 1090); /* the origin deleted ten: these four, or others */
    expect("complete", READY_GO);
    holds("AGENTESE_MIRROR", 1, 1014, 1000);
    expect_text("complete", READY_WARN, "lacks 4 to 14 messages of AGENTESE");
    holds("AGENTESE", 1, 1100, 1100);
    holds("AGENTESE_MIRROR", 11, 1014, 1004);
    expect_text("complete", READY_WARN, "lacks 10 messages");
    holds("AGENTESE", 11, 1100, 1090); /* it has dropped them too */
    expect("complete", READY_GO);
    ready_world_end();
}

static void expect_effect(const char *id, int64_t messages)
{
    const struct ready_item *item = &judge("complete")->items[0];
    assert_int_equal(item->result, READY_WARN);
    assert_int_equal(item->effect_count, 1);
    assert_string_equal(item->effects[0].id, id);
    assert_int_equal(item->effects[0].messages, messages);
}

static void a_warning_has_an_id_and_an_amount(void **state)
{
    (void)state;
    ready_world_begin(7);
    holds("AGENTESE_MIRROR", 1, 1014, 1010);
    expect_effect("lacks-messages", 4);
    ready_world_end();
}

static void finished_jobs_that_would_come_back_are_a_warning(void **state)
{
    (void)state;
    ready_world_begin(7);
    stream("AGENTESE")->retention = "workqueue";
    stream("AGENTESE")->first_seq = 1;
    stream("AGENTESE")->msgs = (int64_t)stream("AGENTESE")->last_seq - 3;
    expect_effect("keeps-removed", 3);
    expect_text("complete", READY_WARN, "failover.accept");
    assert_non_null(strstr(judge("complete")->items[0].entry, "AGENTESE\", risk: redelivery"));

    /* The observer samples the holes of a mirror that farshore has created. */
    facts.keeps_names = true;
    *ready_add_replica(&facts) =
        (struct ready_replica){.account = "APP",
                               .stream = "AGENTESE_MIRROR",
                               .server = "rg2-n1",
                               .config = "{\"mirror\":{\"name\":\"AGENTESE\"},"
                                         "\"metadata\":{\"farshore.auto\":\"true\"}}"};
    expect("complete", READY_GO);
    ready_world_end();
}

static void sequences_that_a_failover_would_use_again_are_a_warning(void **state)
{
    (void)state;
    ready_world_begin(7);
    for (int second = 0; second < 5; second++) {
        struct event origin = world_stream("APP", "AGENTESE", 0, 1019);
        origin.u.stream.msgs = 1014;
        origin.u.stream.last_ts_ns = 1;
        world_second(&world);
        post_copy(1014);
        world_post(&world, &origin);
    }
    survey_finds(1014, 1014);
    stream("AGENTESE")->last_seq = 1019;
    stream("AGENTESE")->last_ns = 1;
    expect("lag", READY_GO);
    expect_effect("lacks-newest", 5);
    ready_world_end();
}

static void an_empty_mirror_is_not_complete(void **state)
{
    (void)state;
    ready_world_begin(7);
    holds("AGENTESE_MIRROR", 1015, 1014, 0);
    expect_text("complete", READY_WARN, "lacks 1,014 messages");
    ready_world_end();
}

static void a_mirror_that_takes_a_part_is_no_whole_copy(void **state)
{
    (void)state;
    ready_world_begin(7);
    world_post(&world,
               &(struct event){
                   .type = EVT_STREAM_CONFIG,
                   .u.stream_config = {.server = "rg2-n1",
                                       .cluster = "rg2",
                                       .account = "APP",
                                       .stream = "AGENTESE_MIRROR",
                                       .origin = "AGENTESE",
                                       .raw = "{\"mirror\":{\"filter_subject\":\"agentese.a\"}}"}});
    expect_text("coverage", READY_STOP, "copies only some subjects");
    expect_text("complete", READY_WARN, "copies only some subjects");
    ready_world_end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_origin_that_was_made_again_stops),
        cmocka_unit_test(an_origin_that_was_made_again_before_we_looked_stops),
        cmocka_unit_test(an_origin_that_was_thrown_back_warns_and_stops_when_it_wrote_on),
        cmocka_unit_test(a_mirror_ahead_of_its_origin_is_unknown),
        cmocka_unit_test(a_purged_origin_is_no_loss),
        cmocka_unit_test(holes_are_counted_whatever_the_lag),
        cmocka_unit_test(a_warning_has_an_id_and_an_amount),
        cmocka_unit_test(finished_jobs_that_would_come_back_are_a_warning),
        cmocka_unit_test(sequences_that_a_failover_would_use_again_are_a_warning),
        cmocka_unit_test(an_empty_mirror_is_not_complete),
        cmocka_unit_test(a_mirror_that_takes_a_part_is_no_whole_copy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
