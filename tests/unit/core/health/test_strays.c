/*
 * test_strays.c - what a returned stream took since is counted, and what it had before is not.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/events/handover.h"
#include "support/core/moved_world.h"

static void origin_says(uint64_t seq, int64_t written_ns)
{
    struct event event = world_stream("APP", "AGENTESE", 0, seq);
    event.u.stream.last_ts_ns = written_ns;
    world_post(&world, &event);
}

static void replica_says(unsigned server, uint64_t seq, int64_t written_ns)
{
    struct event event = world_stream("APP", "AGENTESE", server, seq);
    event.u.stream.last_ts_ns = written_ns;
    event.u.stream.is_leader = false;
    world_post(&world, &event);
}

/* When rg1 was alive last. */
static int64_t fail_over_and_return(void)
{
    int64_t before_ns = world.at_ns;
    lose_rg1();
    promote();
    return_rg1();
    world_second(&world);
    return before_ns;
}

static void strays_are_what_lies_behind_its_end(void **state)
{
    struct moved_stream_view stream;
    size_t at = 0;
    (void)state;
    int64_t before_ns = world.at_ns;
    lose_rg1();
    promote();
    assert_int_equal(moved().strays, -1);
    return_rg1();
    world_second(&world);
    origin_says(1058, before_ns);
    origin_says(1060, before_ns); /* of its log, which it applied a moment later */
    assert_int_equal(moved().strays, 0);
    assert_int_equal(moved().tail, 10);
    origin_says(1067, world.at_ns);
    assert_int_equal(moved().strays, 7);
    assert_int_equal(moved().tail, 10);
    assert_true(view_moved_stream(world.model, &at, &stream));
    assert_string_equal(stream.successor, "AGENTESE_MIRROR");
    assert_int_equal(stream.successor_seq, 1050);
    assert_int_equal(stream.end_seq, 1060);
    assert_int_equal(stream.last_seq, 1067);
    assert_false(view_moved_stream(world.model, &at, &stream));
    lose_rg1(); /* and back once more: they stay strays */
    return_rg1();
    world_second(&world);
    origin_says(1067, world.at_ns - 16 * NS_PER_S);
    assert_int_equal(moved().strays, 7);
}

/* The leader of then had more than its replicas applied: what the heir has of it is no stray. */
static void what_its_heir_had_before_is_no_stray(void **state)
{
    (void)state;
    int64_t before_ns = fail_over_and_return();
    replica_says(1, 1048, before_ns);
    replica_says(2, 1049, before_ns);
    assert_int_equal(moved().strays, 0);
    world_second(&world);
    replica_says(1, 1056, world.at_ns);
    origin_says(1057, world.at_ns);
    assert_int_equal(moved().strays, 7);
    assert_int_equal(moved().tail, -1); /* one more may have been in the log of all */
}

static void keeper_says(uint64_t before_seq, int64_t before_ns, uint64_t after_seq,
                        int64_t after_ns)
{
    struct event event = {.type = EVT_STREAM_END,
                          .u.stream_end = {.account = "APP",
                                           .stream = "AGENTESE",
                                           .before_seq = before_seq,
                                           .after_seq = after_seq,
                                           .before_ns = before_ns,
                                           .after_ns = after_ns}};
    world_post(&world, &event);
}

/* Three messages lay in the logs of all servers when they died: by their times they are no strays. */
static void messages_that_lay_in_logs_are_no_strays_by_their_times(void **state)
{
    (void)state;
    int64_t before_ns = fail_over_and_return();
    replica_says(1, 1060, before_ns);
    world_second(&world);
    origin_says(1070, world.at_ns);
    assert_int_equal(moved().strays, 10);
    assert_int_equal(moved().tail, -1);
    assert_non_null(strstr(step().cost, "; split-brain writes so far: at most 10"));
    keeper_says(1040, before_ns - 100 * NS_PER_S, 1041,
                before_ns - 50 * NS_PER_S); /* of an earlier return */
    assert_int_equal(moved().tail, -1);
    keeper_says(1063, before_ns, 1064, world.at_ns - 10 * WORLD_MS);
    assert_int_equal(moved().strays, 7);
    assert_int_equal(moved().tail, 13);
    assert_non_null(strstr(step().cost, "; split-brain writes so far: 7"));
    origin_says(1071, world.at_ns);
    assert_int_equal(moved().strays, 8);
    assert_int_equal(moved().tail, 13);
}

/* A console that asks rarely hears the keeper before it has seen the stream again. */
static void a_keeper_may_speak_first(void **state)
{
    (void)state;
    int64_t before_ns = fail_over_and_return();
    keeper_says(1063, before_ns, 1064, world.at_ns);
    assert_int_equal(moved().strays, -1);
    origin_says(1070, world.at_ns);
    assert_int_equal(moved().strays, 7);
    assert_int_equal(moved().tail, 13);
}

/* As in a bucket whose keys were written anew: what lay between is gone, and nobody knows how many that were. */
static void where_messages_are_gone_the_end_stays_unsure(void **state)
{
    (void)state;
    int64_t before_ns = fail_over_and_return();
    replica_says(1, 1060, before_ns);
    world_second(&world);
    origin_says(1070, world.at_ns);
    keeper_says(500, before_ns - WORLD_MS, 1066, world.at_ns);
    assert_int_equal(moved().strays, 10);
    assert_int_equal(moved().tail, -1);
}

/* Its leader had told the end before the first write: that stands. */
static void nor_does_it_become_so(void **state)
{
    (void)state;
    int64_t before_ns = fail_over_and_return();
    origin_says(1060, before_ns);
    world_second(&world);
    origin_says(1062, world.at_ns);
    keeper_says(500, before_ns - WORLD_MS, 1061, world.at_ns);
    assert_int_equal(moved().strays, 2);
    assert_int_equal(moved().tail, 10);
}

/* As after a power cut: its leader said where it ends. */
static void an_origin_that_lost_messages_has_all_its_strays(void **state)
{
    (void)state;
    int64_t before_ns = fail_over_and_return();
    origin_says(1030, before_ns);
    world_second(&world);
    origin_says(1037, world.at_ns);
    assert_int_equal(moved().strays, 7);
    assert_int_equal(moved().tail, 0);
}

/* ---- another process ---- */

static struct model *other;

static void hand(void *context, const struct event *event)
{
    struct event copy = *event;
    (void)context;
    copy.mono_ns = 5 * NS_PER_S;
    copy.at_ns = world.at_ns;
    model_apply(other, &copy);
}

static void who_starts_later_knows_the_strays(void **state)
{
    struct event region = {.type = EVT_REGION, .u.region = {.region = "rg1"}};
    const struct event_sink sink = {.put = hand};
    struct moved_stream_view stream;
    size_t at = 0;
    (void)state;
    int64_t before_ns = fail_over_and_return();
    origin_says(1060, before_ns);
    origin_says(1067, world.at_ns);
    other = model_create(alloc_heap(), NULL);
    hand(NULL, &region);
    hand_over_emit(world.model, HAND_OVER_STREAMS, &sink);
    assert_true(view_moved_stream(other, &at, &stream));
    assert_int_equal(stream.strays, 7);
    assert_int_equal(stream.tail, 10);
    model_destroy(other);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, moved_begin, moved_over)
    const struct CMUnitTest tests[] = {
        TEST(strays_are_what_lies_behind_its_end),
        TEST(what_its_heir_had_before_is_no_stray),
        TEST(messages_that_lay_in_logs_are_no_strays_by_their_times),
        TEST(a_keeper_may_speak_first),
        TEST(where_messages_are_gone_the_end_stays_unsure),
        TEST(nor_does_it_become_so),
        TEST(an_origin_that_lost_messages_has_all_its_strays),
        TEST(who_starts_later_knows_the_strays),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
