/*
 * test_feed_clients.c - rounds of CONNZ: their pages, their pace, and the clients that they report.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/client_census.h"
#include "farshore/core/formats/js_api.h"
#include "feeds/monitor/feed_impl.h"
#include "support/net/fake_conn.h"

#define OLD "\"start\":\"2026-01-01T00:00:00Z\""
#define YOUNG "\"start\":\"2026-01-01T00:00:50Z\""

static struct nats_feed *feed;
static struct strbuf reported;
static int64_t now_ns;

static void note_event(void *context, const struct event *event)
{
    const struct evt_client *client = &event->u.client;
    (void)context;
    if (event->type == EVT_CLIENT) {
        strbuf_printf(&reported, "%s/%s %d %d; ", client->account_key, client->name,
                      (int)client->count, (int)client->settled);
    } else if (event->type == EVT_APPLICATION_LIST) {
        strbuf_put(&reported, event->u.application_list.is_partial ? "partial" : "complete");
    } else if (event->type == EVT_CLOSED_CLIENT) {
        const struct evt_closed_client *closed = &event->u.closed_client;
        strbuf_printf(&reported, "%s/%s %d %s; ",
                      closed->account_key != NULL ? closed->account_key : "-", closed->name,
                      (int)closed->count, closed->reason);
    } else if (event->type == EVT_DROP) {
        strbuf_printf(&reported, "%d lost", (int)event->u.drop.count);
    }
}

/* rg1 is known to have two servers. */
static int begin(void **state)
{
    const char *url = "nats://unused";
    const struct nats_endpoint endpoint = {.name = "rg1", .urls = &url, .url_count = 1};
    const struct nats_feed_options options = {.loop = ev_loop_new(EVFLAG_AUTO),
                                              .sink = {.put = note_event},
                                              .interval_ns = 3600 * NS_PER_S,
                                              .regions = &endpoint,
                                              .lists_clients = true,
                                              .polls_expiry = true,
                                              .region_count = 1};
    (void)state;
    strbuf_init(&reported, alloc_heap());
    fake_nats_reset();
    assert_int_equal(nats_feed_open(&feed, &options, NULL), ST_OK);
    fake_set_state(0, CONN_UP);
    (void)ev_run(feed->loop, EVRUN_NOWAIT);
    struct feed_region *region = &feed->regions[0];
    region->is_wiring_known = true;
    region->streams = 0;
    feed_consumers_note_reply(region, &(struct feed_request){0},
                              &(struct feed_sizes){.server = "n1"});
    feed_consumers_note_reply(region, &(struct feed_request){0},
                              &(struct feed_sizes){.server = "n2"});
    now_ns = clock_mono_ns();
    return 0;
}

static int end(void **state)
{
    struct ev_loop *loop = feed->loop;
    (void)state;
    (void)nats_feed_close(feed, 0);
    ev_loop_destroy(loop);
    strbuf_destroy(&reported);
    return 0;
}

/* Returns whether a request was sent in that second. */
static bool tick(void)
{
    size_t before = fake_nats.message_count;
    now_ns += NS_PER_S;
    feed_clients_poll(&feed->regions[0], now_ns);
    return fake_nats.message_count > before;
}

static int seconds_to_request(void)
{
    int seconds = 1;
    while (!tick() && seconds < 1000) {
        seconds++;
    }
    return seconds;
}

static void reply_to(size_t request, int total, const char *connections)
{
    char body[1024];
    (void)snprintf(body, sizeof(body),
                   "{\"server\":{\"name\":\"n1\",\"id\":\"N1\",\"cluster\":\"rg1\"},\"data\":{"
                   "\"now\":\"2026-01-01T00:01:00Z\",\"total\":%d,\"connections\":[%s]}}",
                   total, connections);
    fake_reply(request, body);
}

static void reply(int total, const char *connections)
{
    reply_to(fake_nats.message_count - 1, total, connections);
}

static void connections_are_counted_by_account_and_name(void **state)
{
    static const char vars[] = "{\"data\":{\"system_account\":\"SYS\"}}";
    (void)state;
    feed_clients_take_vars(feed, &(struct nats_message){.data = vars, .length = strlen(vars)});
    assert_true(tick());
    reply(5,
          "{\"account\":\"A\",\"name\":\"api\"," OLD "},{\"account\":\"B\",\"name\":\"api\"," OLD
          "},{\"name\":\"farshore view\"},{\"name\":\"farshore/ana/run\"},"
          "{\"account\":\"SYS\",\"name\":\"surveyor\"},{\"kind\":\"Leafnode\",\"name\":\"edge\"}");
    reply(3, "{\"account\":\"A\",\"name\":\"api\"," YOUNG "},{\"name\":\"a\\u001b[2J\"," OLD "},"
             "{\"lang\":\"go\",\"authorized_user\":\"SECRET\"," OLD "}");
    assert_false(tick());
    assert_string_equal(reported.text,
                        "A/api 2 1; B/api 1 1; $G/a\\x1b[2J 1 1; $G/(unnamed go) 1 1; complete");
    assert_int_equal(seconds_to_request(), 9);
}

static void the_pods_of_a_deployment_are_one_client(void **state)
{
    static const char vars[] = "{\"data\":{\"system_account\":\"SYS\"}}";
    (void)state;
    feed_clients_take_vars(feed, &(struct nats_message){.data = vars, .length = strlen(vars)});
    assert_true(tick());
    reply(3, "{\"name\":\"pay-api-7d9f8b6c54-x2vqp\"," OLD
             "},{\"name\":\"pay-api-5bc4f7d9-9zkwt\"," OLD "},"
             "{\"name\":\"mail-smtps\"," OLD "}");
    reply(3, "{\"name\":\"pay-worker-x2vqp\"," OLD "},{\"name\":\"db-0\"," OLD
             "},{\"name\":\"7d9f8b6c54-x2vqp\"," OLD "}");
    assert_false(tick());
    assert_string_equal(
        reported.text, "$G/pay-api-* 2 2; $G/mail-smtps 1 1; $G/pay-worker-x2vqp 1 1; $G/db-0 1 1; "
                       "$G/7d9f8b6c54-x2vqp 1 1; complete");
}

static void many_connections_cost_one_request_in_ten_seconds(void **state)
{
    int pages = 0;
    (void)state;
    for (; tick(); pages++) {
        char offset[32];
        (void)snprintf(offset, sizeof(offset), "\"offset\":%d,", pages * 1024);
        assert_non_null(strstr(fake_nats.messages[fake_nats.message_count - 1].body, offset));
        reply(5000, "{\"name\":\"device\"," OLD "}");
        reply(1, "");
    }
    assert_int_equal(pages, 5);
    assert_string_equal(reported.text, "$G/device 5 5; complete");
    assert_int_equal(pages + seconds_to_request(), 10 * pages);
}

static void a_run_shortens_the_pause(void **state)
{
    (void)state;
    assert_true(tick());
    reply(0, "");
    reply(0, "");
    nats_feed_hurry_applications(feed);
    assert_int_equal(seconds_to_request(), 2);
}

static void a_missing_reply_makes_the_list_partial_and_silence_makes_none(void **state)
{
    (void)state;
    assert_true(tick());
    size_t first = fake_nats.message_count - 1;
    assert_int_equal(seconds_to_request(), 12);
    assert_string_equal(reported.text, "");
    reply_to(first, 1, "{\"name\":\"late\"}");
    reply(1, "{\"name\":\"api\"," OLD "}");
    (void)seconds_to_request();
    assert_string_equal(reported.text, "$G/api 1 1; partial");
}

static void too_many_names_make_the_list_partial(void **state)
{
    (void)state;
    assert_true(tick());
    for (int i = 0; i <= CENSUS_CLIENTS_MOST; i++) {
        char data[96];
        (void)snprintf(data, sizeof(data),
                       "{\"now\":\"2026-01-01T00:01:00Z\",\"connections\":[{\"name\":\"d%d\"}]}",
                       i);
        feed_clients_take_page(&feed->regions[0], feed->regions[0].clients.page_id,
                               json_span_text(data));
    }
    assert_false(tick());
    assert_non_null(strstr(reported.text, "$G/d1023 1 1; partial"));
}

static void a_denial_pauses_the_requests(void **state)
{
    (void)state;
    assert_true(tick());
    assert_true(feed_clients_note_denial(&feed->regions[0], SYS_PING_CONNZ));
    assert_in_range(seconds_to_request(), 590, 700);
}

static void disconnect(const char *name, const char *reason)
{
    char body[256];
    (void)snprintf(body, sizeof(body),
                   "{\"client\":{\"acc\":\"APP\",\"user\":\"s3cret\",\"name\":\"%s\",\"kind\":"
                   "\"Client\"},\"reason\":\"%s\"}",
                   name, reason);
    fake_deliver(0, 1 + FEED_SUBSCRIPTIONS, "$SYS.ACCOUNT.APP.DISCONNECT", body);
}

static void closed_connections_make_one_event_for_each_name(void **state)
{
    (void)state;
    disconnect("api", "Client Closed");
    disconnect("api", "Authentication Expired");
    disconnect("farshore view", "Authentication Failure");
    disconnect("api-7d4b9c8f6d-x2k4q", "Authentication Failure");
    disconnect("api-7d4b9c8f6d-z9m5w", "Authentication Failure");
    disconnect("ticker", "Slow Consumer (Pending Bytes)");
    feed_closed_emit(feed);
    feed_closed_emit(feed);
    assert_string_equal(
        reported.text,
        "-/api-* 2 Authentication Failure; APP/ticker 1 Slow Consumer (Pending Bytes); ");
}

static void closed_connections_of_too_many_names_are_counted_as_lost(void **state)
{
    (void)state;
    for (int i = 0; i < FEED_CLOSED_NAMES + 2; i++) {
        char name[16];
        (void)snprintf(name, sizeof(name), "d%d", i);
        disconnect(name, "Authentication Failure");
    }
    feed_closed_emit(feed);
    assert_non_null(strstr(reported.text, "d31 1 Authentication Failure; 2 lost"));
}

static bool polls_expiry_after(int64_t seconds)
{
    size_t before = fake_nats.message_count;
    feed_expiry_poll(feed, clock_mono_ns() + seconds * NS_PER_S);
    return fake_nats.message_count > before;
}

static void an_account_is_polled_rarely_until_it_expires(void **state)
{
    const struct event config = {.type = EVT_STREAM_CONFIG,
                                 .u.stream_config = {.cluster = "rg1", .account_key = "AKEY"}};
    (void)state;
    feed_expiry_note_event(feed, &config);
    feed_expiry_note_event(feed, &config);
    size_t request = fake_nats.message_count;
    assert_true(polls_expiry_after(0));
    assert_int_equal(fake_nats.message_count, request + 1);
    assert_string_equal(fake_nats.messages[request].body, "{\"account\":\"AKEY\"}");
    assert_false(polls_expiry_after(200));
    fake_reply(request, "{\"data\":{\"account_detail\":{\"account_name\":\"AKEY\",\"decoded_jwt\":{"
                        "\"iat\":1,\"exp\":2}}}}");
    (void)ev_run(feed->loop, EVRUN_NOWAIT);
    assert_true(polls_expiry_after(11));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(connections_are_counted_by_account_and_name),
        TEST(the_pods_of_a_deployment_are_one_client),
        TEST(many_connections_cost_one_request_in_ten_seconds),
        TEST(a_run_shortens_the_pause),
        TEST(a_missing_reply_makes_the_list_partial_and_silence_makes_none),
        TEST(too_many_names_make_the_list_partial),
        TEST(a_denial_pauses_the_requests),
        TEST(closed_connections_make_one_event_for_each_name),
        TEST(closed_connections_of_too_many_names_are_counted_as_lost),
        TEST(an_account_is_polled_rarely_until_it_expires),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
