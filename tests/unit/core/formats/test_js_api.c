/*
 * test_js_api.c - build and parse the subjects of the JetStream API, and split gathered replies.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_lines.h"

static void names_follow_the_prefix_with_dots_between_them(void **state)
{
    (void)state;
    const char *info = JS_SUBJECT(JS_STREAM_INFO, "ORDERS");
    const char *next = JS_SUBJECT(JS_CONSUMER_NEXT, "ORDERS", "billing");
    assert_string_equal(info, "$JS.API.STREAM.INFO.ORDERS");
    assert_string_equal(next, "$JS.API.CONSUMER.MSG.NEXT.ORDERS.billing");
    assert_string_equal(JS_SUBJECT(JS_DIRECT_GET, "ORDERS", NULL), "$JS.API.DIRECT.GET.ORDERS");
    assert_string_equal(JS_DOMAIN_API("east"), "$JS.east.API");
    assert_string_equal(JS_KV_GET("B") "key", "$JS.API.DIRECT.GET.KV_B.$KV.B.key");
}

static void a_subject_that_is_too_long_fills_its_buffer(void **state)
{
    (void)state;
    char name[JS_SUBJECT_BYTES] = "";
    memset(name, 'x', sizeof(name) - 1);
    assert_int_equal(strlen(JS_SUBJECT(JS_CONSUMER_DELETE, name, "c")), JS_SUBJECT_BYTES - 1);
}

static void the_names_are_read_back(void **state)
{
    (void)state;
    const char *const *deletes = TEXT_PARTS(JS_STREAM_DELETE, JS_CONSUMER_DELETE);
    char stream[STREAM_NAME_BYTES], name[2 * STREAM_NAME_BYTES] = "";
    assert_string_equal(js_subject_after("$JS.API.CONSUMER.INFO.A.b", JS_CONSUMER_INFO), "A.b");
    assert_null(js_subject_after("$JS.API.STREAM.INFO", JS_STREAM_INFO));
    assert_true(js_subject_stream("$JS.API.CONSUMER.DELETE.A.b", deletes, stream));
    assert_string_equal(stream, "A");
    assert_false(js_subject_stream("$JS.API.STREAM.MSG.DELETE.A", deletes, stream));
    assert_false(js_subject_stream(NULL, deletes, stream));
    memset(name, 'x', sizeof(name) - 1);
    assert_true(js_subject_stream(JS_SUBJECT(JS_STREAM_DELETE, name), deletes, stream));
    assert_int_equal(strlen(stream), STREAM_NAME_BYTES - 1);
}

static void a_bucket_is_no_subject_of_the_servers(void **state)
{
    (void)state;
    assert_true(js_subject_is_of_servers(JS_ACCOUNT_INFO));
    assert_true(js_subject_is_of_servers(SYS_PING));
    assert_false(js_subject_is_of_servers("$KV.CONFIG.key"));
    assert_false(js_subject_is_of_servers("$JSON.orders"));
}

static void gathered_replies_are_split_at_newlines(void **state)
{
    (void)state;
    struct json_lines lines = json_lines(json_span_text("1\n\n23"));
    assert_true(json_lines_next(&lines) && json_u64(lines.item, "") == 1);
    assert_true(json_lines_next(&lines) && lines.item.length == 0);
    assert_true(json_lines_next(&lines) && json_u64(lines.item, "") == 23);
    assert_false(json_lines_next(&lines));
    lines = json_lines(json_span_text("1\n"));
    assert_true(json_lines_next(&lines));
    assert_false(json_lines_next(&lines));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_follow_the_prefix_with_dots_between_them),
        cmocka_unit_test(a_subject_that_is_too_long_fills_its_buffer),
        cmocka_unit_test(the_names_are_read_back),
        cmocka_unit_test(a_bucket_is_no_subject_of_the_servers),
        cmocka_unit_test(gathered_replies_are_split_at_newlines),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
