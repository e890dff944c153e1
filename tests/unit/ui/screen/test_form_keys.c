/*
 * test_form_keys.c - nothing but a typed sentence and the right button confirms a form, and no choice is
 * made by accident.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "support/random.h"
#include "support/ui/forms.h"

static const char pasted[] = "\x1b[200~" SENTENCE "\x1b[201~"; /* as a terminal marks it */

static void a_typed_sentence_and_its_button_confirm(void **state)
{
    struct ui *ui = forms_open_plan();

    (void)state;
    forms_type(ui, SENTENCE "\r");
    assert_int_equal(told.acted + told.cancelled, 0); /* Cancel has the focus, and loses nothing */
    forms_type(ui, "\t\r");
    assert_int_equal(told.acted, 1);
    assert_string_equal(told.text, SENTENCE);
    ui_destroy(ui);
}

static void enter_alone_cancels(void **state)
{
    struct ui *ui = forms_open_plan();

    (void)state;
    forms_type(ui, "\r");
    assert_int_equal(told.cancelled, 1);
    forms_type(ui, "fail\x1b");
    assert_int_equal(told.cancelled, 2);
    assert_int_equal(told.acted, 0);
    ui_destroy(ui);
}

static void an_incomplete_or_wrong_sentence_does_nothing(void **state)
{
    struct ui *ui = forms_open_plan();

    (void)state;
    forms_type(ui, "failover rg2 2\t\r");
    forms_type(ui, " accept-unknown \r");
    assert_int_equal(told.acted, 0);
    assert_non_null(strstr(ui->state.flash, "typo at"));
    forms_type(ui, "\x7f\r");
    assert_int_equal(told.acted, 1);
    ui_destroy(ui);
}

static void a_locked_form_cannot_be_typed_away(void **state)
{
    static struct ui_form form;
    struct ui *ui = forms_open_plan();

    (void)state;
    forms_refused(&form);
    forms_type(ui, SENTENCE);
    ui_set_form(ui, &form);
    forms_type(ui, "\t\r");
    assert_int_equal(told.acted, 0);
    assert_non_null(strstr(ui->state.flash, "G3"));
    forms_plan(&form);
    ui_set_form(ui, &form); /* the guard holds again, and what was typed is still there */
    forms_type(ui, "\r");
    assert_int_equal(told.acted, 1);
    ui_destroy(ui);
}

static void a_paste_is_no_sentence(void **state)
{
    struct ui *ui = forms_open_plan();

    (void)state;
    forms_press(ui, "\x1b[200~" SENTENCE "\x1b[201~");
    forms_type(ui, "\t\r");
    assert_int_equal(told.acted, 0);
    forms_press(ui, SENTENCE "\t\r"); /* a terminal that does not mark pastes */
    forms_wait(KEY_NS);
    forms_type(ui, "\r");
    assert_int_equal(told.acted, 0);
    for (size_t i = 0; i < strlen(SENTENCE); i++) { /* dribbled */
        char one[2] = {SENTENCE[i], '\0'};
        forms_wait(INT64_C(10000000));
        forms_press(ui, one);
    }
    forms_type(ui, "\r");
    assert_int_equal(told.acted, 0);
    forms_wait(INT64_C(1000000000));
    forms_type(ui, SENTENCE);
    forms_type(ui, "\r");
    assert_int_equal(told.acted, 1);
    ui_destroy(ui);
}

static int confirm_after_wait(int64_t waited_ns)
{
    struct ui *ui = forms_open_plan();

    forms_wait(waited_ns);
    ui_input_waited(ui, waited_ns, strlen(SENTENCE));
    forms_press(ui, SENTENCE);
    forms_wait(INT64_C(1000000000));
    forms_type(ui, "\t\r");
    ui_destroy(ui);
    return told.acted;
}

static void keys_that_waited_for_a_busy_loop_are_no_paste(void **state)
{
    (void)state;
    assert_int_equal(confirm_after_wait(INT64_C(4000000000)), 1);
    assert_int_equal(confirm_after_wait(INT64_C(500000000)), 0); /* too short to type them in */
}

static void a_reason_may_be_pasted(void **state)
{
    static struct ui_form form;
    struct ui *ui = forms_open_ui(false, false, 80, 24);

    (void)state;
    forms_arm(&form);
    ui_open_form(ui, &form, "");
    forms_type(ui, "\t\r\t");
    assert_int_equal(told.acted, 0);
    forms_press(ui, "\x1b[200~INC-1042\n\x1b[201~");
    forms_type(ui, "rg1 gone\r");
    assert_int_equal(told.acted, 1);
    assert_string_equal(told.text, "INC-1042 rg1 gone");
    ui_destroy(ui);
}

/* As every form teaches: type, TAB, ENTER. Who goes on with TAB leaves the button. */
static void the_first_tab_behind_a_text_leads_to_the_button(void **state)
{
    static struct ui_form form;
    struct ui *ui = forms_open_ui(false, false, 80, 24);

    (void)state;
    forms_arm(&form);
    ui_open_form(ui, &form, "");
    forms_type(ui, "INC-7\t\t\r");
    assert_int_equal(told.acted, 0);
    forms_type(ui, "1\t\r");
    assert_int_equal(told.acted, 1);
    assert_string_equal(told.text, "INC-71");
    ui_open_form(ui, &form, "INC-8"); /* `:arm INC-8` */
    forms_type(ui, "\t\r");
    assert_int_equal(told.acted, 2);
    ui_open_form(ui, &form, "");
    forms_type(ui, "INC-9\r");
    assert_int_equal(told.acted, 3);
    ui_destroy(ui);
}

static void a_form_has_every_key(void **state)
{
    static struct ui_form form;
    struct ui *ui = forms_open_ui(false, false, 80, 24);

    (void)state;
    forms_stopped(&form);
    ui_open_form(ui, &form, "");
    forms_type(ui, "q:L?X ");
    assert_int_equal(told.danger, ACTION_NONE);
    assert_int_equal(ui->state.page, PAGE_MAIN);
    forms_type(ui, "c");
    assert_int_equal(told.chosen, 1);
    assert_string_equal(told.text, "c");
    ui_close_form(ui);
    forms_type(ui, "X");
    assert_int_equal(told.danger, action_by_name("failover"));
    forms_type(ui, ":arm INC-7 why\r");
    assert_int_equal(told.danger, ACTION_ARM);
    assert_string_equal(told.words, "INC-7 why");
    ui_destroy(ui);
}

/* A terminal that marks no pastes; a key that is held. */
static void what_comes_faster_than_fingers_chooses_nothing(void **state)
{
    static struct ui_form form;
    struct ui *ui = forms_open_ui(false, false, 80, 24);

    (void)state;
    forms_stopped(&form);
    ui_open_form(ui, &form, "");
    forms_wait(KEY_NS);
    forms_press(ui, "xx");
    assert_int_equal(told.chosen, 1); /* the first key of anything is a key */
    forms_wait(KEY_NS);
    forms_press(ui, "what was copied a moment ago");
    for (int i = 0; i < 20; i++) {
        forms_wait(INT64_C(100000000));
        forms_press(ui, "c");
    }
    assert_int_equal(told.chosen, 1);
    forms_wait(INT64_C(300000000));
    forms_press(ui, "c");
    assert_int_equal(told.chosen, 2);
    forms_arm(&form);
    ui_open_form(ui, &form, "");
    forms_wait(INT64_C(300000000));
    forms_press(ui, "INC-1042\r");
    assert_int_equal(told.acted, 0);
    forms_wait(KEY_NS);
    forms_press(ui, "\r");
    assert_int_equal(told.acted, 0);
    forms_wait(INT64_C(300000000));
    forms_press(ui, "\r");
    assert_int_equal(told.acted, 1);
    assert_string_equal(told.text, "INC-1042");
    ui_destroy(ui);
}

static void what_cannot_be_read_cannot_be_chosen(void **state)
{
    static struct ui_form form;
    struct ui *ui = forms_open_ui(false, false, 30, 4);

    (void)state;
    forms_stopped(&form);
    ui_open_form(ui, &form, "");
    forms_type(ui, "cx");
    assert_int_equal(told.chosen, 0);
    assert_non_null(strstr(ui->state.flash, "too small"));
    ui_resize(ui, 80, 24);
    (void)ui_draw(ui, world.model);
    forms_type(ui, "c");
    assert_int_equal(told.chosen, 1);
    ui_destroy(ui);
}

static void what_a_form_says_is_copied_beside_its_sentence(void **state)
{
    static struct ui_form form;
    struct ui *ui = forms_open_plan();
    struct strbuf text;

    (void)state;
    forms_type(ui, "fail\x19over");
    assert_int_equal(told.chosen, 1);
    assert_string_equal(told.text, "y");
    assert_string_equal(ui->form_view.typed, "failover");
    forms_refused(&form);
    strbuf_init(&text, alloc_heap());
    ui_form_report(&form, &text);
    assert_non_null(strstr(text.text, "STOP         G4 20-58 messages"));
    assert_non_null(strstr(text.text, "Blocked: G3"));
    strbuf_destroy(&text);
    ui_destroy(ui);
}

static void what_cannot_be_read_cannot_be_confirmed(void **state)
{
    struct ui *ui = forms_open_plan();

    (void)state;
    forms_type(ui, SENTENCE "\t");
    ui_resize(ui, 30, 6);
    (void)ui_draw(ui, world.model);
    forms_type(ui, "\r");
    assert_int_equal(told.acted, 0);
    ui_resize(ui, 80, 24);
    (void)ui_draw(ui, world.model);
    forms_type(ui, "\r");
    assert_int_equal(told.acted, 1);
    ui_destroy(ui);
}

static void control_keys_answer_and_leave_the_phrase_alone(void **state)
{
    struct ui *ui = forms_open_plan();
    (void)state;
    forms_type(ui, "failover");
    forms_press(ui, "\x1b[6~");
    assert_true(ui->form_view.scroll > 0);
    forms_press(ui, "\x07");
    assert_int_equal(told.text[0], FORM_KEY_CHECKS);
    assert_int_equal(ui->form_view.scroll, 0);
    forms_press(ui, "\x12");
    assert_int_equal(told.text[0], FORM_KEY_STEPS);
    assert_int_equal(told.chosen, 2);
    assert_string_equal(ui->form_view.typed, "failover");
    ui_destroy(ui);
}

static void random_keys_confirm_nothing(void **state)
{
    struct test_random random = {.state = 11};
    struct ui *ui = forms_open_plan();
    static const char *const pieces[] = {"\r", "\t",      "\x7f", " ",       "failover", "rg2",
                                         "2",  "accept",  "-",    "\x15",    "\x1b[C",   "\x17",
                                         "x",  "\x1b[5~", "q",    "unknown", pasted,     SENTENCE};

    (void)state;
    for (int i = 0; i < 200000; i++) {
        forms_press(ui, pieces[test_random_below(&random, sizeof(pieces) / sizeof(pieces[0]))]);
        if (i % 5 == 0) {
            forms_wait((int64_t)test_random_below(&random, 200) * 1000000);
        }
    }
    assert_int_equal(told.acted, 0);
    ui_destroy(ui);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_typed_sentence_and_its_button_confirm),
        cmocka_unit_test(enter_alone_cancels),
        cmocka_unit_test(an_incomplete_or_wrong_sentence_does_nothing),
        cmocka_unit_test(a_locked_form_cannot_be_typed_away),
        cmocka_unit_test(a_paste_is_no_sentence),
        cmocka_unit_test(keys_that_waited_for_a_busy_loop_are_no_paste),
        cmocka_unit_test(a_reason_may_be_pasted),
        cmocka_unit_test(the_first_tab_behind_a_text_leads_to_the_button),
        cmocka_unit_test(a_form_has_every_key),
        cmocka_unit_test(what_comes_faster_than_fingers_chooses_nothing),
        cmocka_unit_test(what_cannot_be_read_cannot_be_chosen),
        cmocka_unit_test(what_a_form_says_is_copied_beside_its_sentence),
        cmocka_unit_test(what_cannot_be_read_cannot_be_confirmed),
        cmocka_unit_test(control_keys_answer_and_leave_the_phrase_alone),
        cmocka_unit_test(random_keys_confirm_nothing),
    };

    return cmocka_run_group_tests_name("ui_form_keys", tests, forms_begin, forms_end);
}
