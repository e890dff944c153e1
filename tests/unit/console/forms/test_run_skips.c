/*
 * test_run_skips.c - skips in the console's form of a stopped run add up.
 */
#include "support/cmocka_all.h"

#include "console/forms/run_skips.h"

static void skips_add_up_until_the_operator_continues(void **state)
{
    (void)state;
    static struct run_skips skips;
    static struct ui_form form;
    struct option_list list;
    run_skips_choose(&skips, "run-1", 's', "A", &list);
    run_skips_choose(&skips, "run-1", 'r', "B", &list);
    assert_int_equal(list.count, 0);
    run_skips_show(&skips, "run-1", "B", &form);
    assert_int_equal(form.line_count, 1);
    assert_string_equal(form.lines[0].text, "A stays skipped");
    run_skips_choose(&skips, "run-1", 's', "B", &list);
    run_skips_choose(&skips, "run-1", 's', "A", &list);
    assert_int_equal(list.count, 2);
    assert_string_equal(list.rows[0], "A");
    assert_string_equal(list.rows[1], "B");
    run_skips_choose(&skips, "run-1", 'c', "A", &list);
    assert_int_equal(list.count, 0);
    run_skips_choose(&skips, "run-1", 's', "B", &list);
    assert_int_equal(list.count, 1);
}

static void another_run_starts_without_skips(void **state)
{
    (void)state;
    static struct run_skips skips;
    static struct ui_form form;
    struct option_list list;
    run_skips_choose(&skips, "run-1", 's', "A", &list);
    run_skips_show(&skips, "run-2", "B", &form);
    assert_int_equal(form.line_count, 0);
    run_skips_choose(&skips, "run-2", 's', "B", &list);
    assert_int_equal(list.count, 1);
    assert_string_equal(list.rows[0], "B");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(skips_add_up_until_the_operator_continues),
        cmocka_unit_test(another_run_starts_without_skips),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
