/*
 * test_canary.c - which requests a rehearsal may send, and its stored result.
 */
#include "support/cmocka_all.h"

#include "farshore/core/formats/canary.h"

#define API "$JS.API."
#define CONFIG(more) "{\"name\":\"FARSHORE_CANARY\"" more "}"

static void requests_about_its_own_streams_are_allowed(void **state)
{
    static const char *const rows[][2] = {
        {API "STREAM.CREATE.FARSHORE_CANARY", CONFIG(",\"subjects\":[\"farshore.canary.load\"]")},
        {API "STREAM.UPDATE.FARSHORE_CANARY",
         CONFIG(",\"subjects\":[\"_FENCED.FARSHORE_CANARY.>\"]")},
        {API "STREAM.CREATE.FARSHORE_CANARY",
         CONFIG(",\"mirror\":{\"name\":\"FARSHORE_CANARY_MIRROR\"}")},
        {API "STREAM.RESTORE.FARSHORE_CANARY",
         "{\"config\":" CONFIG(",\"subjects\":[\"_RESTORED.FARSHORE_CANARY.>\"]") "}"},
        {API "STREAM.DELETE.FARSHORE_CANARY_MIRROR", NULL},
        {API "CONSUMER.DURABLE.CREATE.FARSHORE_CANARY.canary", "{\"config\":{}}"},
        {API "ACCOUNT.STREAM.CANCEL_MOVE.APP.FARSHORE_CANARY", NULL},
        {"$KV.FARSHORE_STATE.canary", "{}"}};
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        if (!canary_may_send(rows[i][0], rows[i][1])) {
            fail_msg("row %zu is refused", i);
        }
    }
}

static void every_other_request_is_refused(void **state)
{
    static const char *const rows[][2] = {
        {API "STREAM.DELETE.ORDERS", NULL},
        {API "STREAM.DELETE.FARSHORE_CANARY2", NULL},
        {API "STREAM.DELETE.FARSHORE_CANARY_MIRROR_2", NULL},
        {API "STREAM.DELETE.FARSHORE_JOURNAL", NULL},
        {API "STREAM.UPDATE.KV_FARSHORE_LOCK", CONFIG("")},
        {API "STREAM.LEADER.STEPDOWN.ORDERS", NULL},
        {API "META.LEADER.STEPDOWN", NULL},
        {API "META.RESCUE", NULL},
        {API "CONSUMER.DELETE.ORDERS.FARSHORE_CANARY", NULL},
        {API "ACCOUNT.STREAM.CANCEL_MOVE.FARSHORE_CANARY.ORDERS", NULL},
        {API "STREAM.CREATE.FARSHORE_CANARY", NULL},
        {API "STREAM.CREATE.FARSHORE_CANARY", "{\"name\":\"ORDERS\"}"},
        {API "STREAM.UPDATE.FARSHORE_CANARY",
         CONFIG(",\"subjects\":[\"farshore.canary.load\",\"orders.>\"]")},
        {API "STREAM.CREATE.FARSHORE_CANARY", CONFIG(",\"mirror\":{\"name\":\"ORDERS\"}")},
        {API "STREAM.CREATE.FARSHORE_CANARY", CONFIG(",\"sources\":[{\"name\":\"ORDERS\"}]")},
        {API "STREAM.CREATE.FARSHORE_CANARY", CONFIG(",\"republish\":{\"dest\":\"orders.a\"}")},
        {API "STREAM.RESTORE.FARSHORE_CANARY", "{\"config\":" CONFIG(",\"subjects\":[\">\"]") "}"},
        {API "CONSUMER.CREATE.FARSHORE_CANARY.a",
         "{\"config\":{\"deliver_subject\":\"orders.a\"}}"},
        {"$SYS.SERVER.N1.SHUTDOWN", NULL},
        {"$KV.FARSHORE_STATE.run", "{}"},
        {"$KV.FARSHORE_LOCK.lock", "{}"},
        {"farshore.journal.dns", "{}"},
        {"orders.new", "{}"},
        {"", NULL}};
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        if (canary_may_send(rows[i][0], rows[i][1])) {
            fail_msg("row %zu is allowed", i);
        }
    }
}

static void a_result_is_read_back_and_an_incomplete_one_is_not(void **state)
{
    const struct canary_result stored = {
        .at_ns = INT64_C(1797555985000000000), .gap_ms = 812, .account = "APP"};
    struct canary_result read;
    struct strbuf text;
    (void)state;
    strbuf_init(&text, alloc_heap());
    canary_result_print(&stored, &text);
    assert_true(canary_result_read(json_span_buf(&text), &read));
    assert_int_equal(read.at_ns, stored.at_ns);
    assert_int_equal(read.gap_ms, 812);
    assert_string_equal(read.account, "APP");
    assert_false(canary_result_read(json_span_text("{\"write_gap_ms\":1}"), &read));
    assert_false(canary_result_read(json_span_text(""), &read));
    strbuf_destroy(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(requests_about_its_own_streams_are_allowed),
        cmocka_unit_test(every_other_request_is_refused),
        cmocka_unit_test(a_result_is_read_back_and_an_incomplete_one_is_not),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
