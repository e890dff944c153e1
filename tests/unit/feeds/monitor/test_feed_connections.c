/*
 * test_feed_connections.c - CONNZ: when it is requested, and what the table makes of the replies.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/connections.h"
#include "feeds/monitor/feed_impl.h"
#include "support/net/fake_conn.h"

static struct nats_feed *feed;
static int events;
static int64_t begun_ns;

static void count_event(void *context, const struct event *event)
{
    (void)context;
    (void)event;
    events++;
}

static void run_loop(void)
{
    (void)ev_run(feed->loop, EVRUN_NOWAIT);
}

static int begin(void **state)
{
    const char *url = "nats://unused";
    const struct nats_endpoint region = {.name = "rg1", .urls = &url, .url_count = 1};
    const struct nats_feed_options options = {.loop = ev_loop_new(EVFLAG_AUTO),
                                              .sink = {.put = count_event},
                                              .interval_ns = 3600 * NS_PER_S,
                                              .regions = &region,
                                              .region_count = 1};
    (void)state;
    fake_nats_reset();
    assert_int_equal(nats_feed_open(&feed, &options, NULL), ST_OK);
    fake_set_state(0, CONN_UP);
    run_loop();
    nats_client_expire_all(feed->client);
    events = 0;
    begun_ns = clock_mono_ns();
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

static const struct connections *poll_at(int64_t second)
{
    return nats_feed_poll_connections(feed, begun_ns + second * NS_PER_S);
}

static int count_requests(void)
{
    int count = 0;
    for (size_t i = 0; i < fake_nats.message_count; i++) {
        count += strstr(fake_nats.messages[i].subject, "CONNZ") != NULL ? 1 : 0;
    }
    return count;
}

/* Answer the last request with that sort order, at that second of the server's clock. */
static void reply(const char *sort, const char *cluster, int second, const char *connections)
{
    char body[1024];
    size_t index = fake_nats.message_count - 1;
    while (strstr(fake_nats.messages[index].body, sort) == NULL) {
        index--;
    }
    (void)snprintf(body, sizeof(body),
                   "{\"server\":{\"name\":\"n1\",\"id\":\"N1\",\"cluster\":\"%s\"},\"data\":{"
                   "\"now\":\"2026-01-01T00:00:%02dZ\",\"connections\":[%s]}}",
                   cluster, second, connections);
    fake_reply(index, body);
}

static void connz_is_requested_only_while_it_is_read_and_makes_no_event(void **state)
{
    (void)state;
    feed_send_due(feed);
    nats_client_expire_all(feed->client);
    assert_int_equal(count_requests(), 0);
    events = 0;
    (void)poll_at(0);
    assert_int_equal(count_requests(), 3);
    assert_non_null(strstr(fake_nats.messages[fake_nats.message_count - 1].body, "\"limit\":10"));
    reply("msgs_from", "rg1", 0, "{\"cid\":1}");
    for (int second = 1; second <= 11; second++) {
        (void)poll_at(second);
    }
    assert_int_equal(count_requests(), 4 * 3); /* at 0, 1, 6 and 11 s */
    run_loop();
    nats_client_expire_all(feed->client);
    assert_int_equal(events, 0);
}

static void rates_come_from_two_polls_and_order_the_rows(void **state)
{
    (void)state;
    (void)poll_at(0);
    reply("msgs_from", "rg1", 10, "{\"cid\":1,\"in_msgs\":9000},{\"cid\":2,\"in_msgs\":100}");
    reply("msgs_to", "rg1", 10, "{\"cid\":2,\"in_msgs\":101}");
    const struct connections *table = poll_at(1);
    assert_int_equal(table->count, 2);
    assert_int_equal(table->rows[0].id, 1);
    assert_int_equal(table->rows[1].per_s[COUNTER_MSGS_IN], -1);
    reply("msgs_from", "rg1", 12, "{\"cid\":1,\"in_msgs\":9000},{\"cid\":2,\"in_msgs\":500}");
    reply("msgs_to", "rg1", 12, "{\"cid\":2,\"in_msgs\":501}");
    table = poll_at(2);
    assert_int_equal(table->rows[0].id, 2);
    assert_int_equal(table->rows[0].per_s[COUNTER_MSGS_IN], 200);
    assert_int_equal(table->rows[0].per_s[COUNTER_MSGS_OUT], -1);
    assert_int_equal(table->rows[1].per_s[COUNTER_MSGS_IN], 0);
    reply("msgs_from", "rg1", 14, "{\"cid\":2,\"in_msgs\":900,\"start\":\"2026-01-01T00:00:13Z\"}");
    assert_int_equal(poll_at(3)->rows[1].per_s[COUNTER_MSGS_IN], -1); /* another client's id now */
}

static void names_are_cleaned_and_secrets_are_not_stored(void **state)
{
    (void)state;
    (void)poll_at(0);
    reply("msgs_from", "rg1", 0,
          "{\"cid\":1,\"name\":\"a\\u001b[2J\",\"jwt\":\"SECRET\",\"authorized_user\":\"SECRET\"}");
    const struct connections *table = poll_at(0);
    assert_string_equal(table->rows[0].name, "a\\x1b[2J");
    assert_null(memmem(table, sizeof(*table), "SECRET", 6));
}

static void idle_clients_and_other_clusters_add_no_rows(void **state)
{
    (void)state;
    (void)poll_at(0);
    reply("pending", "rg1", 0, "{\"cid\":1,\"pending_bytes\":5},{\"cid\":2,\"pending_bytes\":0}");
    reply("msgs_from", "rg10", 0, "{\"cid\":3}");
    assert_int_equal(poll_at(0)->count, 1);
    assert_int_equal(poll_at(0)->rows[0].id, 1);
}

static void a_silent_region_is_named_and_its_rows_expire(void **state)
{
    (void)state;
    (void)poll_at(0);
    reply("msgs_from", "rg1", 0, "{\"cid\":1}");
    assert_string_equal(poll_at(4)->problem, "");
    (void)poll_at(8);
    assert_string_equal(poll_at(12)->problem, "Incomplete: no reply from rg1");
    assert_int_equal(poll_at(12)->count, 1);
    assert_int_equal(poll_at(16)->count, 0);
}

static void a_full_table_keeps_the_busiest_and_says_so(void **state)
{
    char row[64];
    (void)state;
    (void)poll_at(0);
    for (int i = 1; i <= CONNECTIONS_MOST + 5; i++) {
        (void)snprintf(row, sizeof(row), "{\"cid\":%d,\"in_msgs\":%d}", i, i);
        reply("msgs_from", "rg1", 0, row);
    }
    const struct connections *table = poll_at(0);
    assert_true(table->is_cut);
    assert_int_equal(table->count, CONNECTIONS_MOST);
    assert_int_equal(table->rows[CONNECTIONS_MOST - 1].id, 6);
}

static void a_server_error_is_shown(void **state)
{
    (void)state;
    (void)poll_at(0);
    fake_reply(fake_nats.message_count - 1, "{\"server\":{\"name\":\"n1\",\"cluster\":\"rg1\"},"
                                            "\"error\":{\"description\":\"invalid sort\"}}");
    assert_string_equal(poll_at(0)->problem, "Incomplete: CONNZ failed on n1: invalid sort");
}

static void a_denial_stops_the_poll_and_is_no_fault_of_the_login(void **state)
{
    (void)state;
    (void)poll_at(0);
    fake_deny(0, "Permissions Violation for Publish to \"$SYS.REQ.SERVER.PING.CONNZ\"");
    run_loop();
    assert_int_equal(poll_at(1)->state, CONNECTIONS_DENIED);
    assert_int_equal(count_requests(), 3);
    assert_int_equal(feed->regions[0].fault, FAULT_NONE);
    assert_int_equal(poll_at(60)->state, CONNECTIONS_POLLING); /* the page was opened again */
    fake_set_state(0, CONN_LOST);
    assert_int_equal(poll_at(61)->state, CONNECTIONS_OFFLINE);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(connz_is_requested_only_while_it_is_read_and_makes_no_event),
        TEST(rates_come_from_two_polls_and_order_the_rows),
        TEST(names_are_cleaned_and_secrets_are_not_stored),
        TEST(idle_clients_and_other_clusters_add_no_rows),
        TEST(a_silent_region_is_named_and_its_rows_expire),
        TEST(a_full_table_keeps_the_busiest_and_says_so),
        TEST(a_server_error_is_shown),
        TEST(a_denial_stops_the_poll_and_is_no_fault_of_the_login),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
