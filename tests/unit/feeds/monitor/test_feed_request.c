/*
 * test_feed_request.c - when a region is asked: again where a question did not leave, at once where somebody acted.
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
#include "support/net/fake_conn.h"

static int count_config_requests(void)
{
    int count = 0;
    for (size_t i = 0; i < fake_nats.message_count; i++) {
        count += strstr(fake_nats.messages[i].body, "\"config\":true") != NULL ? 1 : 0;
    }
    return count;
}

static void put(void *context, const struct event *event)
{
    (void)context;
    (void)event;
}

static int begin(void **state)
{
    const char *url = "nats://unused";
    const struct nats_endpoint region = {.name = "rg1", .urls = &url, .url_count = 1};
    const struct nats_feed_options options = {.loop = ev_loop_new(EVFLAG_AUTO),
                                              .sink = {.put = put},
                                              .regions = &region,
                                              .region_count = 1};
    struct nats_feed *feed = NULL;
    fake_nats_reset();
    assert_int_equal(nats_feed_open(&feed, &options, NULL), ST_OK);
    fake_set_state(0, CONN_UP);
    feed->regions[0].streams = 1;
    *state = feed;
    return 0;
}

static int end(void **state)
{
    struct nats_feed *feed = *state;
    struct ev_loop *loop = feed->loop;
    (void)nats_feed_close(feed, 0);
    ev_loop_destroy(loop);
    return 0;
}

static void what_finds_the_queue_full_is_asked_at_the_next_tick(void **state)
{
    struct nats_feed *feed = *state;
    fake_nats.publish_status = ST_FULL;
    feed_send_due(feed);
    assert_int_equal(count_config_requests(), 0);
    fake_nats.publish_status = ST_OK;
    feed_send_due(feed);
    assert_int_equal(count_config_requests(), 1);
}

static void what_somebody_changed_is_asked_for_at_once(void **state)
{
    struct nats_feed *feed = *state;
    feed_send_due(feed);
    feed->regions[0].has_asked_configs = true;
    feed->regions[0].pace[ASK_CONFIGS].next_ns = clock_mono_ns() + 10 * NS_PER_S;
    feed_send_due(feed);
    assert_int_equal(count_config_requests(), 1); /* they are due each 10 s */
    nats_feed_poll_again(feed);
    feed_send_due(feed);
    assert_int_equal(count_config_requests(), 2);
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
