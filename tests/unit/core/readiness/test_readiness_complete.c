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
    expect_text("complete", READY_STOP, "was made again");
    expect_text("complete", READY_STOP, "delete the mirror and make it again");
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
    expect_text("complete", READY_STOP, "was made again");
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
    expect_text("complete", READY_STOP, "wrote 40 others in their place");
    world_second(&world);
    post_origin(1020, 77); /* past the mirror: the counts are equal again, the messages are not */
    post_copy(1020);
    survey_finds(1020, 1020);
    expect_text("complete", READY_STOP, "wrote 114 others in their place");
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
    expect_text("complete", READY_UNKNOWN, "holds 16 messages that its origin AGENTESE has not");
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
    expect_text("complete", READY_GO, "its origin was purged");
    ready_world_end();
}

/* ---- holes ---- */

static void holes_are_counted_whatever_the_lag(void **state)
{
    (void)state;
    ready_world_begin(7);
    stream("AGENTESE_MIRROR")->last_seq = 900; /* 100 behind, nothing missing */
    stream("AGENTESE_MIRROR")->msgs = 900;
    expect("complete", READY_GO);
    stream("AGENTESE_MIRROR")->msgs = 896;
    expect_text("complete", READY_WARN, "lacks 4 messages");
    stream("AGENTESE")->msgs = 990; /* the origin deleted ten: these four, or others */
    expect_text("complete", READY_GO, "whole by counts: it has no more gaps than");
    stream("AGENTESE_MIRROR")->msgs = 886;
    expect_text("complete", READY_WARN,
                "lacks at least 4 messages of AGENTESE beside its lag, at most 14");
    stream("AGENTESE_MIRROR")->first_seq =
        11; /* gaps that may be excused, and a head that is not */
    stream("AGENTESE_MIRROR")->msgs = 886;
    expect_text("complete", READY_UNKNOWN, "begins 10 messages after AGENTESE");
    stream("AGENTESE")->msgs = 1000;
    stream("AGENTESE_MIRROR")->msgs = 890;
    expect_text("complete", READY_UNKNOWN, "begins 10 messages after AGENTESE");
    struct event event = world_stream("APP", "AGENTESE", 0, 1020);
    event.u.stream.first_seq = 11; /* it dropped them since the survey */
    event.u.stream.msgs = 1010;
    world_post(&world, &event);
    post_copy(1020);
    expect("complete", READY_GO);
    remove_stream("AGENTESE");
    expect("complete", READY_UNKNOWN);
    ready_world_end();
}

static void an_empty_mirror_is_not_complete(void **state)
{
    (void)state;
    ready_world_begin(7);
    stream("AGENTESE_MIRROR")->msgs = 0;
    stream("AGENTESE_MIRROR")->first_seq = 1001;
    expect_text("complete", READY_UNKNOWN, "begins 1,000 messages after AGENTESE");
    stream("AGENTESE_MIRROR")->last_seq = 0; /* it has not begun: that is lag */
    expect("complete", READY_GO);
    ready_world_end();
}

static void a_mirror_that_takes_a_part_is_no_whole_copy(void **state)
{
    (void)state;
    ready_world_begin(7);
    stream("AGENTESE_MIRROR")->is_filtered = true;
    expect_text("coverage", READY_STOP, "takes a part of it alone");
    expect_text("complete", READY_WARN, "counts do not tell what it lacks");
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
        cmocka_unit_test(an_empty_mirror_is_not_complete),
        cmocka_unit_test(a_mirror_that_takes_a_part_is_no_whole_copy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
