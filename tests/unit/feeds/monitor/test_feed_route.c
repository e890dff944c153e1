/*
 * test_feed_route.c - over whose connection a region is asked when some are down and some are silent.
 */
#include "support/cmocka_all.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "feeds/monitor/feed_impl.h"

#define T0 (100 * NS_PER_S)

static struct nats_feed *feed;
static struct feed_region *rg1;

static int begin(void **state)
{
    (void)state;
    feed = calloc(1, sizeof(*feed));
    assert_non_null(feed);
    feed->interval_ns = NS_PER_S;
    atomic_store(&feed->region_count, 3);
    for (int i = 0; i < 3; i++) {
        feed->regions[i].feed = feed;
        feed->regions[i].index = i;
        feed->regions[i].via = FEED_NO_REGION;
        atomic_store(&feed->regions[i].link.is_up, true);
    }
    rg1 = &feed->regions[0];
    return 0;
}

static int end(void **state)
{
    (void)state;
    free(feed);
    return 0;
}

/* As a tick does it. */
static int ask_at(int64_t now_ns)
{
    rg1->via = feed_route_choose(rg1, now_ns);
    feed_route_asked(rg1, rg1->via, now_ns);
    return rg1->via;
}

static void its_own_way_is_taken_while_it_answers(void **state)
{
    (void)state;
    for (int i = 0; i < 5; i++) {
        assert_int_equal(ask_at(T0 + i * NS_PER_S), 0);
        feed_route_answered(rg1, 0);
    }
}

static void a_silent_way_gives_way_to_one_other_until_it_answers(void **state)
{
    (void)state;
    assert_int_equal(ask_at(T0), 0);
    assert_int_equal(ask_at(T0 + NS_PER_S - NS_PER_MS), 1);
    feed_route_answered(rg1, 1);
    assert_int_equal(ask_at(T0 + 2 * NS_PER_S), 1);
    feed_route_answered(rg1, 1);
    feed_route_answered(rg1, 0); /* late, or it is back */
    assert_int_equal(ask_at(T0 + 3 * NS_PER_S), 0);
}

static void a_far_region_is_given_two_round_trips(void **state)
{
    (void)state;
    feed_rtt_add(rg1, 800 * NS_PER_MS);
    assert_int_equal(ask_at(T0), 0);
    assert_int_equal(feed_route_choose(rg1, T0 + 1400 * NS_PER_MS), 0);
    assert_int_equal(feed_route_choose(rg1, T0 + 1600 * NS_PER_MS), 1);
    feed_rtt_add(rg1, 5 * NS_PER_S);
    assert_int_equal(feed_route_choose(rg1, T0 + 2 * NS_PER_S), 1);
}

static void the_next_one_is_tried_when_the_other_is_silent_too(void **state)
{
    (void)state;
    atomic_store(&rg1->link.is_up, false);
    assert_int_equal(ask_at(T0), 1);
    assert_int_equal(ask_at(T0 + NS_PER_S), 2);
    assert_int_equal(ask_at(T0 + 2 * NS_PER_S), 1); /* nobody reaches it: each in turn */
    assert_int_equal(ask_at(T0 + 3 * NS_PER_S), 2);
    feed_route_answered(rg1, 2);
    assert_int_equal(ask_at(T0 + 4 * NS_PER_S), 2);
    feed_route_answered(rg1, 2);
    assert_int_equal(ask_at(T0 + 5 * NS_PER_S), 2);
}

static void a_new_connection_is_not_silent(void **state)
{
    (void)state;
    assert_int_equal(ask_at(T0), 0);
    feed_route_reset(feed, 0);
    assert_int_equal(ask_at(T0 + 3 * NS_PER_S), 0);
    for (int i = 0; i < 3; i++) {
        atomic_store(&feed->regions[i].link.is_up, false);
    }
    assert_int_equal(feed_route_choose(rg1, T0), FEED_NO_REGION);
}

int main(void)
{
#define ONE(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        ONE(its_own_way_is_taken_while_it_answers),
        ONE(a_silent_way_gives_way_to_one_other_until_it_answers),
        ONE(a_far_region_is_given_two_round_trips),
        ONE(the_next_one_is_tried_when_the_other_is_silent_too),
        ONE(a_new_connection_is_not_silent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
