/*
 * test_bucket_watch.c - which requests are retries of watchers that can be held, and their consumers.
 */
#include "support/cmocka_all.h"

#include <stdio.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/formats/bucket_watch.h"

#define RETRY                                                                                      \
    "\"deliver_policy\":\"by_start_sequence\",\"opt_start_seq\":7,\"ack_policy\":\"none\","        \
    "\"deliver_subject\":\"_INBOX.a\",\"filter_subject\":\"$KV.A.k\",\"mem_storage\":true"
#define PYTHON RETRY ",\"max_deliver\":1,\"ack_wait\":79200000000000,\"idle_heartbeat\":5000000000"
#define GO PYTHON ",\"name\":\"Ab3dEf7h\""

static enum watch_retry kind_of(const char *rest, const char *named, const char *config)
{
    char subject[256], body[1024], stream[STREAM_NAME_BYTES];
    (void)snprintf(subject, sizeof(subject), "$JS.API.CONSUMER.CREATE.%s", rest);
    (void)snprintf(body, sizeof(body), "{\"stream_name\":\"%s\",\"config\":{%s}}", named, config);
    enum watch_retry kind = watch_retry_of(subject, json_span_text(body), stream);
    if (kind != WATCH_NO_RETRY) {
        assert_string_equal(stream, named);
    }
    return kind;
}

static void only_the_retries_of_tested_libraries_can_be_held(void **state)
{
    (void)state;
    assert_int_equal(kind_of("KV_A.Ab3dEf7h.$KV.A.k", "KV_A", GO), WATCH_CAN_BE_HELD);
    assert_int_equal(kind_of("KV_A", "KV_A", PYTHON), WATCH_CAN_BE_HELD);
    assert_int_equal(kind_of("KV_A", "KV_A", RETRY ",\"idle_heartbeat\":30000000000"),
                     WATCH_CANNOT_BE_HELD);
    assert_int_equal(kind_of("KV_A", "KV_A", PYTHON ",\"name\":\"oc_long_name_2\""),
                     WATCH_CANNOT_BE_HELD);
    assert_int_equal(kind_of("KV_A", "KV_A", PYTHON ",\"description\":\"kv watch consumer\""),
                     WATCH_CANNOT_BE_HELD);
}

static void listings_mirrors_and_other_streams_are_no_retries(void **state)
{
    (void)state;
    assert_int_equal(kind_of("KV_A", "KV_A", "\"deliver_policy\":\"last_per_subject\""),
                     WATCH_NO_RETRY);
    assert_int_equal(kind_of("KV_A", "KV_A", RETRY ",\"direct\":true"), WATCH_NO_RETRY);
    assert_int_equal(kind_of("ORDERS", "ORDERS", GO), WATCH_NO_RETRY);
    assert_int_equal(kind_of("", "", GO), WATCH_NO_RETRY);
}

static void a_request_that_exceeds_its_subject_is_not_repeated(void **state)
{
    (void)state;
    assert_int_equal(kind_of("KV_B", "KV_A", GO), WATCH_NO_RETRY);
    assert_int_equal(kind_of("KV_A.Ab3dEf7h.$KV.A.mine", "KV_A", GO), WATCH_NO_RETRY);
    assert_int_equal(kind_of("KV_A.Ab3dEf7h.$KV.A.k", "KV_A", GO ",\"filter_subjects\":[\">\"]"),
                     WATCH_NO_RETRY);
}

static void a_watcher_is_held_without_values_and_served_from_its_position(void **state)
{
    (void)state;
    struct strbuf holding, serving;
    strbuf_init(&holding, alloc_heap());
    strbuf_init(&serving, alloc_heap());
    assert_int_equal(watch_put_holding(json_span_text("{" GO "}"), &holding, NULL), ST_OK);
    assert_true(json_has(json_span_buf(&holding), "pause_until"));
    assert_true(json_is_text(json_span_buf(&holding), "description", WATCH_MARK));
    assert_int_equal(watch_put_serving(json_span_buf(&holding), &serving, NULL), ST_OK);
    struct json_span config = json_span_buf(&serving);
    assert_false(json_has(config, "pause_until") || json_has(config, "description"));
    assert_true(json_is_text(config, "deliver_subject", "_INBOX.a"));
    assert_int_equal(json_u64(config, "opt_start_seq"), 7);
    assert_int_equal(json_u64(config, "idle_heartbeat"), 5000000000);
    strbuf_destroy(&serving);
    strbuf_destroy(&holding);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_retries_of_tested_libraries_can_be_held),
        cmocka_unit_test(listings_mirrors_and_other_streams_are_no_retries),
        cmocka_unit_test(a_request_that_exceeds_its_subject_is_not_repeated),
        cmocka_unit_test(a_watcher_is_held_without_values_and_served_from_its_position),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
