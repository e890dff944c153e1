/*
 * test_alias.c - which values name another record to answer with.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/alloc.h"
#include "farshore/core/util/alias.h"

static void an_alias_has_one_spelling(void **state)
{
    static const char *const rows[][2] = {
        {"alias:Z215JYRZR1TBD5/dualstack.EU.elb.amazonaws.com",
         "alias:Z215JYRZR1TBD5/dualstack.eu.elb.amazonaws.com."},
        {"alias:Z1/a.", "alias:Z1/a."},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct strbuf text;
        strbuf_init(&text, alloc_heap());
        assert_true(alias_is(rows[i][0]));
        assert_true(alias_put(&text, rows[i][0], strlen(rows[i][0])));
        assert_string_equal(text.text, rows[i][1]);
        strbuf_destroy(&text);
    }
    assert_string_equal(alias_name("alias:Z1/a.b.", 13), "a.b.");
}

static void everything_else_is_none(void **state)
{
    static const char *const values[] = {
        "",         "192.0.2.10",   "alias:",        "alias:Z1",       "alias:Z1/",     "alias:/a.",
        "alias:a.", "alias:z1/a.",  "alias:Z1/a b.", "alias:Z1/a/b.",  "Alias:Z1/a.",   "Z1/a.",
        "alias",    "alias:Z 1/a.", "alias:Z1/\x7f", "alias:Z1/\xc3.", "2001:db8::1/a",
    };
    struct strbuf text;
    (void)state;
    strbuf_init(&text, alloc_heap());
    for (size_t i = 0; i < sizeof(values) / sizeof(values[0]); i++) {
        assert_false(alias_is(values[i]));
        assert_false(alias_put(&text, values[i], strlen(values[i])));
    }
    assert_int_equal(text.length, 0);
    assert_false(alias_is(NULL));
    strbuf_destroy(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_alias_has_one_spelling),
        cmocka_unit_test(everything_else_is_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
