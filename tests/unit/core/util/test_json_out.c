/*
 * test_json_out.c - the JSON writer, byte for byte.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "farshore/core/util/json_out.h"

static void expect(struct strbuf *buf, const char *text)
{
    assert_false(buf->has_failed);
    assert_string_equal(buf->text, text);
    assert_true(json_is_valid(json_span_buf(buf)));
    strbuf_destroy(buf);
}

static void commas_separate_members_and_elements_at_every_depth(void **state)
{
    (void)state;
    struct strbuf buf;
    strbuf_init(&buf, alloc_heap());
    struct json_out out = json_out_object(&buf);
    json_open(&out, "a", '[');
    json_open(&out, NULL, '{');
    json_close(&out, '}');
    json_bool(&out, NULL, true);
    json_close(&out, ']');
    json_text_if_any(&out, "empty", "");
    json_text_if_any(&out, "null", NULL);
    json_text_if_any(&out, "q\"", "\n\\");
    json_raw_span(&out, "raw", json_span("{ \"n\": 1e3 }junk", 12));
    strbuf_put(json_out_key(&out, "own"), "0.50");
    json_close(&out, '}');
    expect(&buf, "{\"a\":[{},true],\"q\\\"\":\"\\n\\\\\",\"raw\":{ \"n\": 1e3 },\"own\":0.50}");
}

static void numbers_are_exact_and_unknown_is_null(void **state)
{
    (void)state;
    struct strbuf buf;
    strbuf_init(&buf, alloc_heap());
    struct json_out out = json_out(&buf);
    json_open(&out, NULL, '[');
    json_uint(&out, NULL, UINT64_MAX);
    json_int(&out, NULL, INT64_MIN);
    json_int_or_null(&out, NULL, false, 7);
    json_age(&out, NULL, 1999999);
    json_age(&out, NULL, -1);
    json_time(&out, NULL, 1500000000);
    json_time(&out, NULL, 0);
    json_text(&out, NULL, NULL);
    json_close(&out, ']');
    expect(&buf, "[18446744073709551615,-9223372036854775808,null,1,null,"
                 "\"1970-01-01T00:00:01.500Z\",null,null]");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(commas_separate_members_and_elements_at_every_depth),
        cmocka_unit_test(numbers_are_exact_and_unknown_is_null),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
