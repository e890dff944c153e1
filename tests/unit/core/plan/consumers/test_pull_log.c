/*
 * test_pull_log.c - which pull requests are stored, and which clients are told to pull again.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/plan/pull_bridge.h"
#include "farshore/core/plan/pull_log.h"

#define SUBJECT JS_CONSUMER_NEXT "ORDERS.worker"
#define REQUEST "{\"expires\":30000000000,\"batch\":500,\"idle_heartbeat\":15000000000}"
#define INFO(config, waiting, unacked)                                                             \
    json_span_text("{\"config\":{" config "},\"num_waiting\":" #waiting                            \
                   ",\"num_ack_pending\":" #unacked "}")
#define FETCH "{\"expires\":30000000000,\"batch\":10,\"idle_heartbeat\":5000000000}"
#define PROCESS "_INBOX.OneProcess12"
#define ROW(inbox)                                                                                 \
    "{\"stream\":\"ORDERS\",\"account\":\"\",\"consumer\":\"worker\",\"inbox\":\"" inbox           \
    "\",\"batch\":1}"
#define TIMERLESS "{\"expires\":30000000000,\"batch\":100}"
#define ACKS "\"ack_policy\":\"explicit\""

static struct pull_shard shard, stored;
static struct pull pull;

static int begin(void **state)
{
    (void)state;
    memset(&shard, 0, sizeof(shard));
    return pull_parse(SUBJECT, "_INBOX.a", json_span_text(REQUEST), &pull) ? 0 : -1;
}

static bool accepts(const char *reply, const char *body)
{
    return pull_parse(SUBJECT, reply, json_span_text(body), &pull);
}

static size_t read_back(const char *value, const char *account, const char *stream)
{
    memset(&stored, 0, sizeof(stored));
    pull_shard_read(json_span_text(value), account, stream, &stored);
    return stored.count;
}

static void only_a_waiting_request_with_a_clients_inbox_is_stored(void **state)
{
    (void)state;
    assert_string_equal(pull.stream, "ORDERS");
    assert_string_equal(pull.consumer, "worker");
    assert_true(accepts("_INBOX_shop.a", REQUEST));
    assert_true(accepts("_INBOX.a", "{\"batch\":1,\"expires\":30000000000,\"group\":null,"
                                    "\"idle_heartbeat\":15000000000}"));
    assert_false(accepts(NULL, REQUEST));
    assert_false(accepts("orders.new", REQUEST));
    assert_false(accepts("_INBOX.>", REQUEST));
    assert_false(accepts("_INBOX.farshore.a.0", REQUEST));
    assert_false(accepts("_INBOX.a", "{\"batch\":1,\"no_wait\":true}"));
    assert_false(accepts(
        "_INBOX.a", "{\"batch\":1,\"expires\":30000000000,\"group\":\"g\",\"idle_heartbeat\":1}"));
    assert_false(accepts("_INBOX.a", "{\"batch\":9223372036854775808,\"expires\":30000000000}"));
}

static void the_expired_request_has_the_clients_sizes_and_is_not_stored(void **state)
{
    (void)state;
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    pull.max_bytes = 1024;
    pull_put_expired(&pull, INFO(ACKS, 0, 0), &body);
    assert_string_equal(body.text, "{\"batch\":500,\"max_bytes\":1024,\"expires\":1}");
    assert_false(accepts("_INBOX.a", body.text));
    strbuf_destroy(&body);
}

static void a_stored_inbox_has_its_largest_batch_and_its_account(void **state)
{
    (void)state;
    struct strbuf value;
    strbuf_init(&value, alloc_heap());
    assert_true(pull_shard_add(&shard, &pull));
    pull.batch = 251;
    assert_true(pull_shard_add(&shard, &pull));
    assert_int_equal(shard.version, 1);
    pull_shard_put(&shard, (const char *const[]){"SHOP"}, 7, &value);
    assert_int_equal(read_back(value.text, "SHOP", "ORDERS"), 1);
    assert_int_equal(stored.rows[0].batch, 500);
    assert_int_equal(read_back(value.text, "BANK", "ORDERS"), 0);
    assert_int_equal(read_back(value.text, "SHOP", "JOBS"), 0);
    strbuf_destroy(&value);
}

static void a_stored_row_with_an_ordinary_subject_is_ignored(void **state)
{
    (void)state;
    assert_int_equal(read_back("{\"pulls\":[" ROW("orders.new") "]}", "SHOP", "ORDERS"), 0);
}

static void add(const char *reply, const char *body)
{
    assert_true(accepts(reply, body));
    assert_true(pull_shard_add(&shard, &pull));
}

static void assert_expired(const char *info, const char *expected)
{
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    pull_put_expired(&stored.rows[0], json_span_text(info), &body);
    assert_string_equal(body.text, expected);
    strbuf_destroy(&body);
}

static void a_client_that_numbers_its_requests_is_one_row_and_loses_its_whole_batch(void **state)
{
    (void)state;
    struct strbuf value;
    strbuf_init(&value, alloc_heap());
    add(PROCESS "0000000001.9", REQUEST);
    add(PROCESS "0000000001.10", REQUEST);
    add(PROCESS "0000000002.10", REQUEST);
    add("_INBOX.team.1", REQUEST);
    add("_INBOX.team.2", REQUEST);
    pull_shard_put(&shard, (const char *const[]){""}, 7, &value);
    assert_int_equal(read_back(value.text, "SHOP", "ORDERS"), 4);
    assert_string_equal(stored.rows[0].inbox, PROCESS "0000000001.10");
    assert_false(stored.rows[1].counts);
    assert_expired("{}", "{\"batch\":50000,\"max_bytes\":0,\"expires\":1}");
    assert_expired("{\"config\":{\"max_batch\":600}}",
                   "{\"batch\":600,\"max_bytes\":0,\"expires\":1}");
    strbuf_destroy(&value);
}

static void the_rows_that_earlier_releases_stored_for_one_client_are_merged(void **state)
{
    (void)state;
    const char *value =
        "{\"pulls\":[" ROW(PROCESS "0000000001.100") "," ROW(PROCESS "0000000001.99") "]}";
    assert_int_equal(read_back(value, "SHOP", "ORDERS"), 1);
    assert_string_equal(stored.rows[0].inbox, PROCESS "0000000001.100");
}

static void the_fetches_of_a_process_are_one_row_but_its_consume_loops_are_not(void **state)
{
    (void)state;
    add(PROCESS "0000000001", FETCH);
    add(PROCESS "0000000002", REQUEST);
    add(PROCESS "0000000003", REQUEST);
    add("_INBOX.AnotherProce0000000004", FETCH);
    add(PROCESS "0000000005.OneProcess120000000006", FETCH);
    uint64_t version = shard.version;
    add(PROCESS "0000000005.OneProcess120000000007", FETCH);
    add(PROCESS "0000000008", FETCH);
    assert_int_equal(shard.count, 5);
    assert_int_equal(shard.version, version + 2);
    assert_string_equal(shard.rows[0].inbox, PROCESS "0000000008");
    assert_string_equal(shard.rows[4].inbox, PROCESS "0000000005.OneProcess120000000007");
}

static void new_inboxes_displace_only_those_of_their_own_consumer(void **state)
{
    (void)state;
    assert_true(pull_shard_add(&shard, &pull));
    (void)snprintf(pull.consumer, sizeof(pull.consumer), "fetcher");
    for (int i = 0; i < 2 * PULL_SHARD_ROWS; i++) {
        (void)snprintf(pull.inbox, sizeof(pull.inbox), "_INBOX.%d", i);
        assert_true(pull_shard_add(&shard, &pull));
    }
    assert_int_equal(shard.count, 1 + PULL_CONSUMER_ROWS);
    assert_string_equal(shard.rows[0].inbox, "_INBOX.a");
}

static void a_full_shard_reports_that_it_drops_its_oldest_inbox(void **state)
{
    (void)state;
    for (int i = 0; i <= PULL_SHARD_ROWS; i++) {
        (void)snprintf(pull.consumer, sizeof(pull.consumer), "%d", i);
        assert_int_equal(pull_shard_add(&shard, &pull), i < PULL_SHARD_ROWS);
    }
    assert_string_equal(shard.rows[0].consumer, pull.consumer);
}

static void a_client_that_may_be_working_is_left_alone(void **state)
{
    (void)state;
    assert_int_equal(pull_doubt_ns(&pull, INFO(ACKS, 0, 0)), 0);
    assert_int_equal(pull_doubt_ns(&pull, INFO(ACKS, 0, 3)), NS_PER_S);
    assert_int_equal(pull_doubt_ns(&pull, INFO(ACKS, 1, 0)), PULL_LEAVE);
    assert_int_equal(pull_doubt_ns(&pull, INFO(ACKS, 0, 250)), PULL_LEAVE);
    assert_int_equal(pull_doubt_ns(&pull, INFO("\"ack_policy\":\"none\"", 0, 0)), PULL_LEAVE);
    assert_int_equal(pull_doubt_ns(&pull, INFO(ACKS ",\"priority_groups\":[\"g\"]", 0, 0)),
                     PULL_LEAVE);
    assert_int_equal(pull_doubt_ns(&pull, json_span_text("{\"config\":{" ACKS "}}")), PULL_LEAVE);
    assert_int_equal(pull_doubt_ns(&pull, json_span_text(NULL)), PULL_LEAVE);
    pull.max_bytes = 1024;
    assert_int_equal(pull_doubt_ns(&pull, INFO(ACKS, 0, 3)), PULL_LEAVE);
}

static int64_t doubt_after(const char *last_ack, int unacked, const char *more)
{
    char info[512];
    (void)snprintf(info, sizeof(info),
                   "{\"config\":{" ACKS "},\"num_waiting\":0,\"num_ack_pending\":%d,%s"
                   "\"delivered\":{\"last_active\":\"2026-01-01T00:00:01Z\"},"
                   "\"ack_floor\":{\"last_active\":\"2026-01-01T00:00:%sZ\"},"
                   "\"ts\":\"2026-01-01T00:00:10Z\"}",
                   unacked, more, last_ack);
    return pull_doubt_ns(&pull, json_span_text(info));
}

static void only_a_consumer_that_has_just_worked_needs_a_second_look(void **state)
{
    (void)state;
    assert_int_equal(doubt_after("02", 3, ""), 0);
    assert_int_equal(doubt_after("09.6", 3, ""), 600 * NS_PER_MS);
    assert_int_equal(doubt_after("09.6", 0, ""), 0);
    assert_int_equal(doubt_after("09.9", 0, ""), 150 * NS_PER_MS);
    assert_int_equal(doubt_after("02", 0, "\"paused\":true,"), PULL_LEAVE);
}

static void a_client_without_heartbeats_is_woken_in_any_doubt(void **state)
{
    (void)state;
    add("_INBOX.python", TIMERLESS);
    assert_int_equal(pull_doubt_ns(&pull, INFO("\"ack_policy\":\"none\"", 0, 0)), 0);
    assert_int_equal(doubt_after("02", 0, "\"paused\":true,"), 0);
    assert_int_equal(pull_doubt_ns(&pull, INFO(ACKS, 1, 400)), 0);
    assert_int_equal(pull_doubt_ns(&pull, INFO("\"ack_policy\":\"none\"", 1, 0)), PULL_LEAVE);
    assert_int_equal(
        pull_doubt_ns(&pull, INFO(ACKS ",\"pause_until\":\"" BRIDGE_PAUSED_UNTIL "\"", 0, 0)),
        PULL_LEAVE);
    assert_int_equal(pull_doubt_ns(&pull, json_span_text(NULL)), PULL_LEAVE);
}

static void short_fetches_without_heartbeats_are_left_alone_in_doubt(void **state)
{
    (void)state;
    add(PROCESS "0000000001", TIMERLESS);
    add(PROCESS "0000000002", TIMERLESS);
    assert_int_equal(pull_doubt_ns(&shard.rows[0], INFO(ACKS, 1, 0)), PULL_LEAVE);
}

static void a_client_without_heartbeats_keeps_its_group_and_loses_all_that_it_counts(void **state)
{
    (void)state;
    TEXT_BUF(value);
    add("_INBOX.python", "{\"expires\":30000000000,\"batch\":100,\"group\":\"g\"}");
    pull_shard_put(&shard, (const char *const[]){""}, 7, &value);
    assert_int_equal(read_back(value.text, "SHOP", "ORDERS"), 1);
    assert_expired("{}", "{\"batch\":2147483647,\"max_bytes\":0,\"expires\":1,\"group\":\"g\"}");
    assert_int_equal(pull_doubt_ns(&pull, INFO(ACKS ",\"priority_groups\":[\"g\"]", 0, 0)), 0);
    assert_int_equal(pull_doubt_ns(&pull, INFO(ACKS ",\"priority_groups\":[\"h\"]", 0, 0)),
                     PULL_LEAVE);
}

#define TEST(name) cmocka_unit_test_setup(name, begin)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_a_waiting_request_with_a_clients_inbox_is_stored),
        TEST(the_expired_request_has_the_clients_sizes_and_is_not_stored),
        TEST(a_stored_inbox_has_its_largest_batch_and_its_account),
        TEST(a_stored_row_with_an_ordinary_subject_is_ignored),
        TEST(a_client_that_numbers_its_requests_is_one_row_and_loses_its_whole_batch),
        TEST(the_rows_that_earlier_releases_stored_for_one_client_are_merged),
        TEST(the_fetches_of_a_process_are_one_row_but_its_consume_loops_are_not),
        TEST(new_inboxes_displace_only_those_of_their_own_consumer),
        TEST(a_full_shard_reports_that_it_drops_its_oldest_inbox),
        TEST(a_client_that_may_be_working_is_left_alone),
        TEST(only_a_consumer_that_has_just_worked_needs_a_second_look),
        TEST(a_client_without_heartbeats_is_woken_in_any_doubt),
        TEST(short_fetches_without_heartbeats_are_left_alone_in_doubt),
        TEST(a_client_without_heartbeats_keeps_its_group_and_loses_all_that_it_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
