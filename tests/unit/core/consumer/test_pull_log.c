/*
 * test_pull_log.c - which pull requests are stored, and which clients are told to pull again.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/pull_log.h"

#define SUBJECT PULL_SUBJECT_PREFIX "ORDERS.worker"
#define REQUEST "{\"expires\":30000000000,\"batch\":500,\"idle_heartbeat\":15000000000}"
#define INFO(config, waiting, unacked)                                                             \
    json_span_text("{\"config\":{" config "},\"num_waiting\":" #waiting                            \
                   ",\"num_ack_pending\":" #unacked "}")
#define ACKS "\"ack_policy\":\"explicit\""

static struct pull_shard shard;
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

static void only_a_waiting_request_with_a_clients_inbox_is_stored(void **state)
{
    (void)state;
    assert_string_equal(pull.stream, "ORDERS");
    assert_string_equal(pull.consumer, "worker");
    assert_true(accepts("_INBOX_shop.a", REQUEST));
    assert_false(accepts(NULL, REQUEST));
    assert_false(accepts("orders.new", REQUEST));
    assert_false(accepts("_INBOX.>", REQUEST));
    assert_false(accepts("_INBOX.farshore.a.0", REQUEST));
    assert_false(accepts("_INBOX.a", "{\"batch\":1,\"no_wait\":true}"));
    assert_false(accepts("_INBOX.a", "{\"batch\":1,\"expires\":30000000000,\"group\":\"g\"}"));
    assert_false(accepts("_INBOX.a", "{\"batch\":9223372036854775808,\"expires\":30000000000}"));
}

static void the_expired_request_has_the_clients_sizes_and_is_not_stored(void **state)
{
    (void)state;
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    pull.max_bytes = 1024;
    pull_put_expired(&pull, &body);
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
    struct json_list rows = json_list(json_span_buf(&value), "pulls");
    assert_true(pull_next(&rows, "SHOP", "ORDERS", &pull));
    assert_int_equal(pull.batch, 500);
    assert_false(pull_next(&rows, "SHOP", "ORDERS", &pull));
    rows = json_list(json_span_buf(&value), "pulls");
    assert_false(pull_next(&rows, "BANK", "ORDERS", &pull));
    rows = json_list(json_span_buf(&value), "pulls");
    assert_false(pull_next(&rows, "SHOP", "JOBS", &pull));
    strbuf_destroy(&value);
}

static void a_stored_row_with_an_ordinary_subject_is_ignored(void **state)
{
    (void)state;
    struct json_list rows =
        json_list(json_span_text("[{\"stream\":\"ORDERS\",\"account\":\"\",\"consumer\":\"worker\","
                                 "\"inbox\":\"orders.new\",\"batch\":1}]"),
                  "");
    assert_false(pull_next(&rows, "SHOP", "ORDERS", &pull));
}

static void a_client_that_fetches_displaces_only_its_own_consumers_inboxes(void **state)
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

static void a_repeated_request_is_neither_stored_nor_repeated_again(void **state)
{
    (void)state;
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    assert_true(pull_put_repeated("_INBOX.a", json_span_text(" " REQUEST), &body));
    assert_true(json_is_valid(json_span_buf(&body)));
    assert_int_equal(json_u64(json_span_buf(&body), "batch"), 500);
    assert_false(accepts("_INBOX.a", body.text));
    assert_false(pull_put_repeated("_INBOX.a", json_span_buf(&body), &body));
    strbuf_reset(&body);
    assert_false(pull_put_repeated("_INBOX.farshore.a.0", json_span_text(REQUEST), &body));
    assert_false(pull_put_repeated("_INBOX.a", json_span_text("{\"expires\":1}"), &body));
    assert_true(pull_put_repeated("_INBOX.a", json_span_text("5"), &body));
    assert_string_equal(body.text, "5");
    strbuf_destroy(&body);
}

#define TEST(name) cmocka_unit_test_setup(name, begin)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_a_waiting_request_with_a_clients_inbox_is_stored),
        TEST(the_expired_request_has_the_clients_sizes_and_is_not_stored),
        TEST(a_stored_inbox_has_its_largest_batch_and_its_account),
        TEST(a_stored_row_with_an_ordinary_subject_is_ignored),
        TEST(a_client_that_fetches_displaces_only_its_own_consumers_inboxes),
        TEST(a_full_shard_reports_that_it_drops_its_oldest_inbox),
        TEST(a_client_that_may_be_working_is_left_alone),
        TEST(only_a_consumer_that_has_just_worked_needs_a_second_look),
        TEST(a_repeated_request_is_neither_stored_nor_repeated_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
