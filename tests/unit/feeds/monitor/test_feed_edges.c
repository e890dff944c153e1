/*
 * test_feed_edges.c - rounds of LEAFZ: the edges that they report, and their cost.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/js_api.h"
#include "feeds/monitor/feed_impl.h"
#include "support/net/fake_conn.h"

#define LEAF(account, name) "{\"account\":\"" account "\",\"name\":\"" name "\"}"

static struct nats_feed *feed;
static struct strbuf reported;
static int64_t now_ns;

static void note_event(void *context, const struct event *event)
{
    const struct evt_edge *edge = &event->u.edge;
    (void)context;
    if (event->type == EVT_EDGE) {
        strbuf_printf(&reported, "%s/%s %d; ", edge->account_key,
                      edge->name != NULL ? edge->name : "*", (int)edge->count);
    } else if (event->type == EVT_EDGE_LIST) {
        strbuf_put(&reported, event->u.edge_list.list.is_partial ? "partial" : "complete");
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
                                              .consumers = FEED_CONSUMERS_ALL,
                                              .region_count = 1};
    (void)state;
    strbuf_init(&reported, alloc_heap());
    fake_nats_reset();
    assert_int_equal(nats_feed_open(&feed, &options, NULL), ST_OK);
    fake_set_state(0, CONN_UP);
    (void)ev_run(feed->loop, EVRUN_NOWAIT);
    struct feed_region *region = &feed->regions[0];
    region->is_wiring_known = region->has_leaf_nodes = true;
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
    feed_edges_poll(&feed->regions[0], now_ns);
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

static void reply(const char *leafs)
{
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    strbuf_printf(&body,
                  "{\"server\":{\"name\":\"n1\",\"id\":\"N1\",\"cluster\":\"rg1\"},\"data\":{"
                  "\"leafs\":[%s]}}",
                  leafs);
    fake_reply(fake_nats.message_count - 1, body.text);
    strbuf_destroy(&body);
}

static bool are_copies_requested(void)
{
    struct feed_request request = {0};
    feed_consumers_plan(&feed->regions[0], &request, true);
    return request.has_copies;
}

static void set_streams(int64_t streams)
{
    feed_consumers_note_reply(&feed->regions[0], &(struct feed_request){0},
                              &(struct feed_sizes){.server = "n1", .streams = streams});
}

static void the_link_an_upstream_hub_and_the_system_account_are_no_edges(void **state)
{
    static const char vars[] = "{\"data\":{\"system_account\":\"SYS\"}}";
    (void)state;
    feed_clients_take_vars(feed, &(struct nats_message){.data = vars, .length = strlen(vars)});
    feed_add_server(feed, "w1");
    assert_true(tick());
    reply(LEAF("A", "shop") "," LEAF("SYS", "shop") "," LEAF("A", "w1"));
    reply("{\"account\":\"A\",\"name\":\"up\",\"is_spoke\":true}," LEAF(
        "A", "NBEDNZMUDHKM7VLQYCK4FKYGPT5U4NHYNXGDEMZDPMJW4FETKJQYUOUT"));
    assert_false(tick());
    assert_string_equal(reported.text, "A/* 2; A/shop 1; A/(unnamed) 1; complete");
    assert_int_equal(seconds_to_request(), 1);
}

/* A second configured region, which has not replied yet. */
static struct feed_region *add_silent_region(void)
{
    struct feed_region *other = &feed->regions[1];
    other->is_configured = true;
    other->streams = -1;
    atomic_store(&feed->region_count, 2);
    return other;
}

static void the_first_round_waits_for_the_names_of_the_other_regions_servers(void **state)
{
    struct feed_region *other = add_silent_region();
    (void)state;
    bool is_early = tick();
    other->is_wiring_known = true;
    other->streams = 0;
    bool is_sent = tick();
    atomic_store(&feed->region_count, 1);
    assert_false(is_early);
    assert_true(is_sent);
}

static void a_dead_region_delays_only_the_first_round(void **state)
{
    (void)state;
    (void)add_silent_region();
    int first = seconds_to_request(), second = seconds_to_request();
    atomic_store(&feed->region_count, 1);
    assert_in_range(first, 15, 17);
    assert_in_range(second, 1, 5);
}

static void behind_gateways_an_edge_may_have_a_servers_name(void **state)
{
    (void)state;
    feed->regions[0].has_gateway = true;
    feed_add_server(feed, "nats-0");
    assert_true(tick());
    reply(LEAF("A", "nats-0"));
    (void)seconds_to_request();
    assert_string_equal(reported.text, "A/* 1; A/nats-0 1; partial");
}

static void thousands_are_only_counted_and_rarely(void **state)
{
    struct strbuf leafs;
    (void)state;
    set_streams(1);
    strbuf_init(&leafs, alloc_heap());
    for (int i = 0; i < 5000; i++) {
        strbuf_printf(&leafs, "%s" LEAF("A", "shop-%d"), i > 0 ? "," : "", i);
    }
    assert_true(tick());
    reply(leafs.text);
    reply(LEAF("B", "kiosk"));
    strbuf_destroy(&leafs);
    assert_int_equal(seconds_to_request(), 22);
    assert_string_equal(reported.text, "A/* 5000; B/* 1; B/kiosk 1; complete");
    assert_false(are_copies_requested());
}

static void copies_are_requested_only_with_edges_and_if_they_fit(void **state)
{
    (void)state;
    set_streams(100);
    assert_false(are_copies_requested());
    assert_true(tick());
    reply(LEAF("A", "shop"));
    reply("");
    assert_false(tick());
    assert_true(are_copies_requested());
    set_streams(15000);
    assert_false(are_copies_requested());
}

static void nothing_is_requested_without_leaf_nodes_or_permission(void **state)
{
    (void)state;
    feed->regions[0].has_leaf_nodes = false;
    assert_false(tick());
    feed->regions[0].has_leaf_nodes = feed->regions[0].has_gateway = true;
    assert_true(feed_edges_note_denial(&feed->regions[0], SYS_PING_LEAFZ));
    assert_in_range(seconds_to_request(), 500, 700);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_link_an_upstream_hub_and_the_system_account_are_no_edges),
        TEST(the_first_round_waits_for_the_names_of_the_other_regions_servers),
        TEST(a_dead_region_delays_only_the_first_round),
        TEST(behind_gateways_an_edge_may_have_a_servers_name),
        TEST(thousands_are_only_counted_and_rarely),
        TEST(copies_are_requested_only_with_edges_and_if_they_fit),
        TEST(nothing_is_requested_without_leaf_nodes_or_permission),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
