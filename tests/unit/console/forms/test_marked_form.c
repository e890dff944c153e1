/*
 * test_marked_form.c - marks end with the run that uses them, and a form without a plan names them.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "console/forms/forms_impl.h"
#include "console/forms/marked_form.h"
#include "ui/screen/ui_impl.h"

static struct forms forms;

static const struct ui_form *explained(const char *words, const char *phrase)
{
    static struct ui_form form;
    memset(&form, 0, sizeof(form));
    strcpy(form.wanted, phrase);
    ask_words(&forms.ask, VERB_FAILOVER, NULL, words);
    marked_form_explain(&forms.ask, &form);
    return &form;
}

static void a_form_without_a_plan_names_the_marks(void **state)
{
    (void)state;
    assert_string_equal(
        explained("APP/A,APP/B\n", "")->lines[0].text,
        "This form is only about the 2 marked streams. ESC on the main screen clears the marks.");
    assert_int_equal(explained("APP/A,APP/B\n", "failover rg2 2")->line_count, 0);
    assert_int_equal(explained("APP/A,APP/B\nC", "")->line_count, 0);
    assert_int_equal(explained("C", "")->line_count, 0);
}

static bool keeps_marks(enum plan_verb verb, const char *words, bool has_started)
{
    static struct ui ui;
    marks_init(&ui.marks, alloc_heap());
    assert_true(marks_set(&ui.marks, "APP", "A"));
    forms.host.ui = &ui;
    forms.current.live = has_started ? (void *)&forms : NULL; /* only compared with NULL */
    ask_words(&forms.ask, verb, NULL, words);
    marked_form_release(&forms);
    bool is_marked = marks_has(&ui.marks, "APP", "A");
    marks_clear(&ui.marks);
    return is_marked;
}

static void only_a_run_of_the_marked_streams_clears_them(void **state)
{
    (void)state;
    assert_false(keeps_marks(VERB_FAILOVER, "APP/A\n", true));
    assert_true(keeps_marks(VERB_FAILOVER, "APP/A\n", false));
    assert_true(keeps_marks(VERB_FAILOVER, "APP/A\nC", true));
    assert_true(keeps_marks(VERB_FLIP, "APP/A\n", true));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_form_without_a_plan_names_the_marks),
        cmocka_unit_test(only_a_run_of_the_marked_streams_clears_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
