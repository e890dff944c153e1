/*
 * test_ask.c - when a region is asked: again where a question did not leave, at once where somebody acted.
 *
 * The linker gives us what the feed hands to its connection (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/net/nats_conn.h"
#include "feeds/monitor/feed_impl.h"

static enum fs_status answer; /* of the connection */
static int taken;             /* questions for configs */

/* NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_nats_conn_publish(struct nats_conn *conn,
                                        const struct nats_outgoing *message);

/* NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_nats_conn_publish(struct nats_conn *conn, const struct nats_outgoing *message)
{
    (void)conn;
    taken += answer == ST_OK && strstr(message->body, "\"config\":true") != NULL ? 1 : 0;
    return answer;
}

static void put(void *context, const struct event *event)
{
    (void)context;
    (void)event;
}

static int begin(void **state)
{
    struct nats_feed *feed = calloc(1, sizeof(*feed));
    assert_non_null(feed);
    struct feed_region *rg1 = &feed->regions[0];
    assert_int_equal(pthread_mutex_init(&feed->mutex, NULL), 0);
    feed->loop = ev_loop_new(EVFLAG_AUTO);
    feed->sink.put = put;
    feed->interval_ns = NS_PER_S;
    feed->next_ask = 1;
    atomic_store(&feed->region_count, 1);
    rg1->feed = feed;
    rg1->conn = (struct nats_conn *)feed; /* never looked into */
    atomic_store(&rg1->is_up, true);
    feed_pace_init(rg1, NS_PER_S, clock_mono_ns());
    rg1->streams = 1;
    answer = ST_OK;
    taken = 0;
    *state = feed;
    return 0;
}

static int end(void **state)
{
    struct nats_feed *feed = *state;
    ev_timer_stop(feed->loop, &feed->window_timer);
    ev_loop_destroy(feed->loop);
    pthread_mutex_destroy(&feed->mutex);
    free(feed);
    return 0;
}

static void what_finds_the_queue_full_is_asked_at_the_next_tick(void **state)
{
    struct nats_feed *feed = *state;
    answer = ST_FULL;
    feed_ask_due(feed);
    assert_int_equal(taken, 0);
    answer = ST_OK;
    feed_ask_due(feed);
    assert_int_equal(taken, 1);
}

static void what_somebody_changed_is_asked_for_at_once(void **state)
{
    struct nats_feed *feed = *state;
    feed_ask_due(feed);
    feed->regions[0].has_asked_configs = true;
    feed->regions[0].pace[ASK_CONFIGS].next_ns = clock_mono_ns() + 10 * NS_PER_S;
    feed_ask_due(feed);
    assert_int_equal(taken, 1); /* they are due each 10 s */
    nats_feed_look_again(feed);
    feed_ask_due(feed);
    assert_int_equal(taken, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(what_finds_the_queue_full_is_asked_at_the_next_tick, begin,
                                        end),
        cmocka_unit_test_setup_teardown(what_somebody_changed_is_asked_for_at_once, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
