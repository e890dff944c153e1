/*
 * test_feed_consumers.c - consumers are requested from all servers at once, in turn, or not at all.
 *
 * The linker gives us what the feed hands to its connection (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/net/nats_conn.h"
#include "feeds/monitor/feed_impl.h"
#include "support/net/fake_conn.h"

static struct nats_feed *feed;
static char warning[512];

static void put(void *context, const struct event *event)
{
    (void)context;
    if (event->type == EVT_NOTE) {
        text_copy(warning, sizeof(warning), event->u.note.text);
    }
}

static int begin(void **state)
{
    const char *url = "nats://unused";
    const struct nats_endpoint region = {.name = "rg1", .urls = &url, .url_count = 1};
    const struct nats_feed_options options = {.loop = ev_loop_new(EVFLAG_AUTO),
                                              .sink = {.put = put},
                                              .consumers = FEED_CONSUMERS_ALL,
                                              .regions = &region,
                                              .region_count = 1};
    (void)state;
    warning[0] = '\0';
    fake_nats_reset();
    assert_int_equal(nats_feed_open(&feed, &options, NULL), ST_OK);
    fake_set_state(0, CONN_UP);
    return 0;
}

static int end(void **state)
{
    struct ev_loop *loop = feed->loop;
    (void)state;
    (void)nats_feed_close(feed, 0);
    ev_loop_destroy(loop);
    return 0;
}

static void reply(const char *server, int64_t streams, int64_t consumers, bool has_consumers)
{
    struct feed_sizes sizes = {.streams = streams, .consumers = consumers};
    text_copy(sizes.server, sizeof(sizes.server), server);
    feed->regions[0].contact_ns = clock_mono_ns();
    feed_pace_streams(&feed->regions[0], streams);
    feed_consumers_note_reply(&feed->regions[0],
                              &(struct feed_request){.has_consumers = has_consumers}, &sizes);
}

/* How many requests have both parts. */
static int count(const char *part, const char *other)
{
    int found = 0;
    for (size_t i = 0; i < fake_nats.message_count; i++) {
        const char *body = fake_nats.messages[i].body;
        found += strstr(body, part) != NULL && strstr(body, other) != NULL ? 1 : 0;
    }
    return found;
}

#define CONSUMERS "\"consumer\":true"

static void followers_of_a_large_region_are_asked_for_their_consumers(void **state)
{
    (void)state;
    reply("n1", 2000, 0, false);
    reply("n2", 2000, 1, false);
    feed_send_due(feed);
    assert_int_equal(count(CONSUMERS, ""), 1);
    assert_int_equal(count(CONSUMERS, "stream_leader_only"), 0);
}

static void without_consumers_the_leaders_are_enough(void **state)
{
    (void)state;
    reply("n1", 100000, 0, false);
    feed_send_due(feed);
    assert_int_equal(count(CONSUMERS, "stream_leader_only"), 1);
}

static void replies_that_do_not_fit_together_are_requested_in_turn(void **state)
{
    (void)state;
    reply("n1", 1, 30000, false);
    reply("n2", 1, 30000, false);
    feed_send_due(feed);
    assert_int_equal(count("\"config\":true", ""), 2);
    assert_int_equal(count(CONSUMERS, ""), 1);
    reply("n2", 1, 30000, false); /* to the request without consumers */
    assert_int_equal(count(CONSUMERS, ""), 1);
    reply("n2", 1, 30000, true);
    assert_int_equal(count(CONSUMERS, "\"server_name\":\"n1\""), 1);
    assert_int_equal(count(CONSUMERS, "\"server_name\":\"n2\""), 1);
    assert_string_equal(warning, "");
}

static void a_reply_over_max_pending_is_reported_and_not_requested(void **state)
{
    (void)state;
    const struct feed_sizes varz = {.streams = -1, .max_pending_bytes = 2 << 20};
    feed_consumers_note_reply(&feed->regions[0], &(struct feed_request){0}, &varz);
    reply("n1", 1, 5000, false);
    feed_send_due(feed);
    assert_int_equal(count("\"config\":true", ""), 1);
    assert_int_equal(count(CONSUMERS, ""), 0);
    assert_non_null(strstr(warning, "the consumers on n1 are not sampled"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(followers_of_a_large_region_are_asked_for_their_consumers),
        TEST(without_consumers_the_leaders_are_enough),
        TEST(replies_that_do_not_fit_together_are_requested_in_turn),
        TEST(a_reply_over_max_pending_is_reported_and_not_requested),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
