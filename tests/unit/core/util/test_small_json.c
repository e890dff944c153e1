/*
 * test_small_json.c - objects that are written in one expression, byte for byte.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "farshore/core/util/small_json.h"

static void texts_are_escaped_and_integers_are_exact(void **state)
{
    (void)state;
    assert_string_equal(JSON_BODY(JSON_TEXT("a\"", "x\\\"\n"), JSON_TEXT("b", NULL),
                                  JSON_UINT("c", UINT64_MAX), JSON_INT("d", INT64_MIN),
                                  JSON_BOOL("e", false)),
                        "{\"a\\\"\":\"x\\\\\\\"\\n\",\"b\":null,\"c\":18446744073709551615,"
                        "\"d\":-9223372036854775808,\"e\":false}");
}

static void objects_and_arrays_nest_and_raw_values_are_copied(void **state)
{
    (void)state;
    struct strbuf buf;
    strbuf_init(&buf, alloc_heap());
    strbuf_put(&buf, "x");
    JSON_PUT(&buf, JSON_LIST("a", JSON_NESTED(NULL, JSON_RAW("b", "[1, 2]")), JSON_INT(NULL, 3)),
             JSON_SPAN("c", json_span("12345", 2)));
    assert_string_equal(buf.text, "x{\"a\":[{\"b\":[1, 2]},3],\"c\":12}");
    strbuf_destroy(&buf);
}

static void an_omitted_member_leaves_no_comma_and_is_not_evaluated(void **state)
{
    (void)state;
    int calls = 0;
    assert_string_equal(JSON_BODY(JSON_IF(calls > 0, JSON_INT("a", calls++)), JSON_INT("b", 1),
                                  JSON_RAW("c", NULL), JSON_IF(true, JSON_INT("d", 2))),
                        "{\"b\":1,\"d\":2}");
    assert_int_equal(calls, 0);
    assert_string_equal(JSON_BODY(JSON_RAW("a", NULL)), "{}");
}

static void an_object_that_does_not_fit_is_neither_empty_nor_valid(void **state)
{
    (void)state;
    char body[sizeof("{\"filter\":\"a.b\"}")];
    assert_string_equal(JSON_PRINT(body, JSON_TEXT("filter", "a.b")), "{\"filter\":\"a.b\"}");
    assert_string_equal(JSON_PRINT(body, JSON_TEXT("filter", "a.bc")), "{");
    assert_string_equal(JSON_PRINT(body, JSON_TEXT("filter", "orders.created")), "{");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(texts_are_escaped_and_integers_are_exact),
        cmocka_unit_test(objects_and_arrays_nest_and_raw_values_are_copied),
        cmocka_unit_test(an_omitted_member_leaves_no_comma_and_is_not_evaluated),
        cmocka_unit_test(an_object_that_does_not_fit_is_neither_empty_nor_valid),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
