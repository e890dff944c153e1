/*
 * test_pull_bridge.c - which pull requests a bridge repeats, when it fills the paused consumer's queue,
 * and when a consumer leaves it.
 */
#include "support/cmocka_all.h"

#include <stdio.h>

#include "farshore/core/formats/js_api.h"
#include "farshore/core/plan/pull_bridge.h"

#define BEATING "{\"batch\":500,\"expires\":30000000000,\"idle_heartbeat\":15000000000}"
#define PLAIN "{\"batch\":10,\"expires\":5000000000,\"no_wait\":true}"
#define PAUSED "\"max_waiting\":20,\"pause_until\":\"" BRIDGE_PAUSED_UNTIL "\""

static struct pull_bridge bridge;
static struct strbuf body;
static int64_t now_ns;

static int begin(void **state)
{
    (void)state;
    bridge = (struct pull_bridge){.stage = BRIDGE_SERVING};
    now_ns = 100 * NS_PER_S;
    strbuf_init(&body, alloc_heap());
    return 0;
}

static int end(void **state)
{
    (void)state;
    strbuf_destroy(&body);
    return 0;
}

static bool add(const char *inbox, const char *request)
{
    struct bridged_pull pull;
    bool is_read = bridged_pull_parse(inbox, json_span_text(request), now_ns, &pull);
    if (is_read) {
        pull_bridge_add(&bridge, &pull);
    }
    return is_read;
}

static bool repeats_after(int64_t ms)
{
    char inbox[PULL_INBOX_BYTES];
    now_ns += ms * NS_PER_MS;
    strbuf_reset(&body);
    return pull_bridge_next(&bridge, now_ns, 0, inbox, &body);
}

static void report(enum bridge_side side, const char *config, int waiting, int unacked, int floor)
{
    char info[256];
    (void)snprintf(info, sizeof(info),
                   "{\"config\":{%s},\"num_waiting\":%d,\"num_ack_pending\":%d,"
                   "\"ack_floor\":{\"stream_seq\":%d}}",
                   config, waiting, unacked, floor);
    assert_true(pull_bridge_asks(&bridge, side, now_ns));
    pull_bridge_take_info(&bridge, side, json_span_text(info), now_ns);
}

static int count_fillers(void)
{
    int count = 0;
    while (pull_bridge_fills(&bridge)) {
        count++;
    }
    return count;
}

static void a_request_whose_delivery_could_be_lost_is_not_repeated(void **state)
{
    (void)state;
    assert_false(add(NULL, PLAIN));
    assert_false(add("_R_.abc.def", PLAIN));
    assert_false(add("_INBOX.farshore.1.2", PLAIN));
    assert_false(add("_INBOX.a", "{\"batch\":1,\"no_wait\":true}"));
    assert_false(add("_INBOX.a", "{\"batch\":1,\"expires\":1}"));
    assert_false(add("_INBOX.a", "5"));
    assert_true(add("_INBOX.a", "{\"batch\":1,\"expires\":100000000}"));
    assert_false(repeats_after(90));
    assert_int_equal(bridge.held_count, 0);
}

static void a_repeated_request_ends_soon_and_before_its_clients(void **state)
{
    (void)state;
    struct pull pull;
    assert_true(add("own.prefix", BEATING));
    assert_false(repeats_after(5));
    assert_true(repeats_after(5));
    assert_int_equal(json_u64(json_span_buf(&body), "batch"), 500);
    assert_int_equal(json_u64(json_span_buf(&body), "expires"), BRIDGE_EXPIRES_NS);
    assert_int_equal(json_u64(json_span_buf(&body), "idle_heartbeat"), BRIDGE_EXPIRES_NS / 2);
    assert_false(pull_parse(JS_CONSUMER_NEXT "M.c", "_INBOX.a", json_span_buf(&body), &pull));
    assert_true(
        add("_INBOX.a", "{\"batch\":1,\"expires\":1000000000,\"idle_heartbeat\":500000000}"));
    assert_true(repeats_after(300));
    assert_true(json_u64(json_span_buf(&body), "expires") < 700 * NS_PER_MS);
}

static void requests_wait_for_the_interim_consumer_and_end_with_the_bridge(void **state)
{
    (void)state;
    bridge.stage = BRIDGE_CLOSED;
    assert_true(add("_INBOX.a", BEATING));
    assert_false(repeats_after(500));
    bridge.stage = BRIDGE_RELEASING;
    assert_true(repeats_after(0));
    bridge.stage = BRIDGE_ENDED;
    assert_true(add("_INBOX.a", BEATING));
    assert_false(repeats_after(500));
}

static void the_queue_is_filled_only_for_clients_with_heartbeats(void **state)
{
    (void)state;
    report(BRIDGE_COPY, PAUSED, 0, 0, 0);
    assert_int_equal(count_fillers(), 0);
    assert_true(add("_INBOX.a", BEATING));
    assert_true(repeats_after(1000));
    report(BRIDGE_COPY, PAUSED, 1, 0, 0);
    assert_int_equal(count_fillers(), 19);
    assert_false(pull_bridge_is_unfilled(&bridge));

    assert_true(add("_INBOX.b", PLAIN)); /* the full queue has refused it */
    assert_true(add("_INBOX.a", BEATING));
    assert_false(repeats_after(1000));
    assert_true(pull_bridge_is_unfilled(&bridge));
    report(BRIDGE_COPY, PAUSED, 1, 0, 0);
    assert_int_equal(count_fillers(), 0);
    assert_true(add("_INBOX.b", PLAIN));
    assert_true(repeats_after(10));
}

static void a_client_without_heartbeats_has_one_repeated_request_at_a_time(void **state)
{
    (void)state;
    assert_true(add("_INBOX.a", PLAIN));
    assert_true(repeats_after(10));
    assert_true(json_is_true(json_span_buf(&body), "no_wait"));
    assert_true(add("_INBOX.a", PLAIN) && add("_INBOX.a", PLAIN));
    assert_false(repeats_after(10));
    report(BRIDGE_INTERIM, "", 1, 0, 0);
    assert_false(repeats_after(100));
    report(BRIDGE_INTERIM, "", 0, 0, 0);
    assert_true(repeats_after(0));
    assert_false(repeats_after(0));
    assert_true(add("_INBOX.b", PLAIN));
    assert_true(repeats_after(10));
}

static void nothing_without_heartbeats_is_repeated_while_the_queue_is_half_full(void **state)
{
    (void)state;
    report(BRIDGE_COPY, PAUSED, 10, 0, 0);
    assert_true(add("_INBOX.a", PLAIN));
    assert_false(repeats_after(100));
    report(BRIDGE_COPY, PAUSED, 4, 0, 0);
    assert_true(repeats_after(0));
}

static void a_consumer_leaves_when_its_floor_stands_still(void **state)
{
    (void)state;
    for (int second = 0; second < 30; second++, now_ns += NS_PER_S) {
        report(BRIDGE_INTERIM, "", 0, second < 15 ? 0 : 3, second < 15 ? 0 : second / 5);
    }
    assert_null(bridge.fault);
    now_ns += BRIDGE_STUCK_NS;
    report(BRIDGE_INTERIM, "", 0, 3, 5);
    assert_non_null(bridge.fault);
}

static void a_consumer_leaves_when_the_copy_serves_it(void **state)
{
    (void)state;
    report(BRIDGE_COPY, PAUSED, 0, 0, 0);
    assert_null(bridge.fault);
    now_ns += NS_PER_S;
    report(BRIDGE_COPY, "\"max_waiting\":20", 0, 0, 0);
    assert_non_null(bridge.fault);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_request_whose_delivery_could_be_lost_is_not_repeated),
        TEST(a_repeated_request_ends_soon_and_before_its_clients),
        TEST(requests_wait_for_the_interim_consumer_and_end_with_the_bridge),
        TEST(the_queue_is_filled_only_for_clients_with_heartbeats),
        TEST(a_client_without_heartbeats_has_one_repeated_request_at_a_time),
        TEST(nothing_without_heartbeats_is_repeated_while_the_queue_is_half_full),
        TEST(a_consumer_leaves_when_its_floor_stands_still),
        TEST(a_consumer_leaves_when_the_copy_serves_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
