/*
 * test_decode_account.c - replies of an account's own JetStream API into events.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/core/formats/js_errors.h"
#include "feeds/decode/decode_account.h"

#define ENDPOINT "west" ACCOUNT_API_SUFFIX
#define CONFIG "{\"name\":\"M\",\"mirror\":{\"name\":\"O\"},\"max_bytes\":9007199254740993}"
#define INFO(leader)                                                                               \
    "{\"config\":" CONFIG ",\"state\":{\"last_seq\":30},\"mirror\":{\"name\":\"O\",\"active\":5}," \
    "\"cluster\":{\"name\":\"west\"," leader "\"replicas\":[{\"name\":\"n2\"}]}}"

static unsigned counts[EVENT_TYPES];
static bool is_from_leader;

static void take(void *context, const struct event *event)
{
    (void)context;
    counts[event->type]++;
    if (event->type == EVT_STREAM) {
        assert_string_equal(event->u.stream.server, ENDPOINT);
        assert_string_equal(event->u.stream.account_key, "AKEY");
        assert_int_equal(event->u.stream.last_seq, 30);
        is_from_leader = event->u.stream.is_leader;
    } else if (event->type == EVT_STREAM_CONFIG) {
        assert_string_equal(event->u.stream_config.raw, CONFIG);
    } else if (event->type == EVT_CONSUMER) {
        is_from_leader = event->u.consumer.is_leader;
    }
}

static const struct jsz_account account = {.name = "APP", .key = "AKEY"};
static const struct event_sink sink = {.put = take};
static const struct account_reporter reporter = {ENDPOINT, "west", &account, &sink};

static void report(const char *reply, bool with_config)
{
    struct polled_stream info;
    memset(counts, 0, sizeof(counts));
    assert_true(decode_stream_info(json_span_text(reply), &info));
    decode_report_stream(&reporter, &info, with_config);
}

static void a_leader_reports_the_mirror_and_no_server(void **state)
{
    (void)state;
    report(INFO("\"leader\":\"n1\","), true);
    assert_true(is_from_leader);
    assert_int_equal(counts[EVT_MIRROR], 1);
    assert_int_equal(counts[EVT_STREAM_CONFIG], 1);
    assert_int_equal(counts[EVT_REPLICA], 0);
}

static void copy_config(void *context, const struct event *event)
{
    if (event->type == EVT_STREAM_CONFIG) {
        strbuf_put(context, event->u.stream_config.raw != NULL ? event->u.stream_config.raw : "");
    }
}

static void a_config_with_an_invisible_character_is_kept(void **state)
{
    struct polled_stream info;
    struct strbuf raw;
    (void)state;
    strbuf_init(&raw, alloc_heap());
    const struct event_sink copier = {.put = copy_config, .context = &raw};
    assert_true(decode_stream_info(
        json_span_text(
            "{\"config\":{\"name\":\"M\",\"description\":\"a\xe2\x80\x8dz\"},\"state\":{}}"),
        &info));
    decode_report_stream(&(struct account_reporter){ENDPOINT, "west", &account, &copier}, &info,
                         true);
    assert_string_equal(raw.text, "{\"name\":\"M\",\"description\":\"a\\u200dz\"}");
    strbuf_destroy(&raw);
}

static void a_replica_without_a_leader_reports_only_its_state(void **state)
{
    (void)state;
    report(INFO(""), false);
    assert_false(is_from_leader);
    assert_int_equal(counts[EVT_STREAM], 1);
    assert_int_equal(counts[EVT_MIRROR] + counts[EVT_STREAM_CONFIG], 0);
}

static void an_error_or_a_cut_reply_is_no_stream(void **state)
{
    static const char offline[] = "{\"error\":{\"err_code\":10118,\"description\":\"offline\"}}";
    struct polled_stream info;
    struct api_envelope envelope;
    (void)state;
    assert_false(decode_stream_info(json_span_text(offline), &info));
    assert_false(decode_stream_info(json_span(INFO(""), sizeof(INFO("")) - 2), &info));
    assert_true(decode_api_envelope(json_span_text(offline), &envelope));
    assert_int_equal(envelope.code, JS_ERR_STREAM_OFFLINE);
}

static void names_that_would_change_a_subject_are_left_out(void **state)
{
    char name[JSZ_NAME_BYTES];
    struct json_list names =
        json_list(json_span_text("[\"a b\",\"a.>\",\"a\\r\\nPUB\",\"ORDERS\"]"), "");
    (void)state;
    for (int i = 0; i < 4; i++) {
        assert_true(decode_next_stream_name(&names, name));
        assert_string_equal(name, i < 3 ? "" : "ORDERS");
    }
    assert_false(decode_next_stream_name(&names, name));
}

static void pages_end(void **state)
{
    (void)state;
    assert_int_equal(decode_next_page(&(struct api_envelope){.limit = 256, .total = 257}), 256);
    assert_int_equal(decode_next_page(&(struct api_envelope){.limit = 256, .total = 256}), 0);
    assert_int_equal(decode_next_page(&(struct api_envelope){.offset = 9, .total = 99}), 0);
}

static void each_listed_consumer_comes_from_its_leader(void **state)
{
    static const char list[] =
        "{\"consumers\":[{\"name\":\"c\",\"config\":{\"durable_name\":\"c\"},"
        "\"cluster\":{\"leader\":\"n3\"}}],\"missing\":[\"d\"]}";
    struct api_envelope page;
    (void)state;
    memset(counts, 0, sizeof(counts));
    is_from_leader = false;
    assert_true(decode_api_envelope(json_span_text(list), &page));
    decode_report_consumers(&reporter, "O", json_span_text("{}"), &page);
    assert_int_equal(counts[EVT_CONSUMER], 1);
    assert_true(is_from_leader);
    assert_int_equal(page.missing, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_leader_reports_the_mirror_and_no_server),
        cmocka_unit_test(a_config_with_an_invisible_character_is_kept),
        cmocka_unit_test(a_replica_without_a_leader_reports_only_its_state),
        cmocka_unit_test(an_error_or_a_cut_reply_is_no_stream),
        cmocka_unit_test(names_that_would_change_a_subject_are_left_out),
        cmocka_unit_test(pages_end),
        cmocka_unit_test(each_listed_consumer_comes_from_its_leader),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
