/*
 * test_value.c - two spellings of one value are one.
 */
#include <string.h>

#include "providers/provider_impl.h"

#include "support/cmocka_all.h"

static void assert_value(const char *type, const char *value, const char *wanted, bool is_fine)
{
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    strbuf_put(&out, "before ");
    assert_int_equal(provider_put_value(&out, type, value, strlen(value)), is_fine);
    assert_string_equal(out.text + strlen("before "), wanted);
    strbuf_destroy(&out);
}

static void addresses_are_in_their_shortest_form(void **state)
{
    (void)state;
    assert_value("A", "192.0.2.10", "192.0.2.10", true);
    assert_value("AAAA", "2001:DB8:0:0::1", "2001:db8::1", true);
    assert_value("AAAA", "::ffff:192.0.2.1", "::ffff:192.0.2.1", true);
}

static void names_are_in_lower_case_with_their_last_dot(void **state)
{
    (void)state;
    assert_value("CNAME", "LB.Example.org", "lb.example.org.", true);
    assert_value("CNAME", "lb.example.org.", "lb.example.org.", true);
}

static void what_is_no_value_is_cleaned_and_said(void **state)
{
    (void)state;
    assert_value("A", "192.0.2.256", "192.0.2.256", false);
    assert_value("A", "2001:db8::1", "2001:db8::1", false);
    assert_value("A", "x\033[2J", "x\\x1b[2J", false);
    assert_value("CNAME", "", "", false);
    assert_value("AAAA", "1111111111111111111111111111111111111111111111111111",
                 "1111111111111111111111111111111111111111111111111111", false);
}

static void an_alias_is_of_no_type_and_has_one_spelling(void **state)
{
    (void)state;
    assert_value("A", "alias:Z1/LB.example.org", "alias:Z1/lb.example.org.", false);
    assert_value("CNAME", "alias:Z1/lb.example.org.", "alias:Z1/lb.example.org.", false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(addresses_are_in_their_shortest_form),
        cmocka_unit_test(names_are_in_lower_case_with_their_last_dot),
        cmocka_unit_test(what_is_no_value_is_cleaned_and_said),
        cmocka_unit_test(an_alias_is_of_no_type_and_has_one_spelling),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
