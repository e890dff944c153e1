/*
 * test_mouse.c - the wheel scrolls, a click selects, and neither does anything else.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "support/ui/world.h"
#include "ui/screen/ui_impl.h"

static struct world world;
static int requests;

static void on_danger(void *context, enum action action, const char *words)
{
    (void)context;
    (void)action;
    (void)words;
    requests++;
}

static void on_answer(void *context, enum ui_form_answer answer, const char *text)
{
    (void)context;
    (void)answer;
    (void)text;
    requests++;
}

static struct ui *begin(void)
{
    struct ui_options options = {.is_ascii = true,
                                 .requests = {.danger = on_danger, .form = on_answer}};
    struct ui *ui = NULL;

    world_init(&world, 3);
    (void)world_add_mirror(&world, "ORDERS", "ORDERS_MIRROR");
    world_start(&world);
    world_run(&world, 10);
    assert_int_equal(ui_create(&options, &ui, NULL), ST_OK);
    ui_resize(ui, 100, 30);
    (void)ui_draw(ui, world.model);
    return ui;
}

static void end(struct ui *ui)
{
    ui_destroy(ui);
    world_destroy(&world);
}

static void press(struct ui *ui, int button, int x, int y)
{
    char bytes[64];
    int count = snprintf(bytes, sizeof(bytes), "\033[<%d;%d;%dM", button, x + 1, y + 1);

    ui_input_bytes(ui, world.model, bytes, (size_t)count);
    (void)ui_draw(ui, world.model);
}

static void click_on(struct ui *ui, const char *text)
{
    struct strbuf dump;

    strbuf_init(&dump, alloc_heap());
    ui_dump(ui, &dump);
    const char *found = strstr(dump.text, text);
    assert_non_null(found);
    int at = (int)(found - dump.text);
    strbuf_destroy(&dump);
    press(ui, 0, at % (ui->cols + 1), at / (ui->cols + 1));
}

static void a_click_selects_the_row_under_the_pointer(void **state)
{
    static const char *const names[] = {"ORDERS", "EVENTS", "AGENTESE"};
    struct ui *ui = begin();

    (void)state;
    for (size_t i = 0; i < 3; i++) {
        click_on(ui, names[i]);
        assert_string_equal(ui->state.selected[PANEL_MIRRORS].name, names[i]);
    }
    click_on(ui, "AT RISK"); /* a header is no row */
    assert_string_equal(ui->state.selected[PANEL_MIRRORS].name, names[2]);
    ui_run_line(ui, world.model, "links");
    (void)ui_draw(ui, world.model);
    click_on(ui, "rg3->rg2");
    assert_string_equal(ui->state.selected[ui->state.focus].group, "rg3");
    assert_string_equal(ui->state.selected[ui->state.focus].name, "rg2");
    end(ui);
}

static void the_wheel_scrolls_a_page(void **state)
{
    struct ui *ui = begin();

    (void)state;
    ui_run_line(ui, world.model, "help");
    press(ui, 65, 10, 10);
    press(ui, 65, 10, 10);
    press(ui, 64, 10, 10);
    assert_int_equal(ui->state.scroll, 3);
    end(ui);
}

static void press_everywhere(struct ui *ui)
{
    for (int y = 0; y <= ui->rows; y++) {
        for (int x = 0; x <= ui->cols; x += 5) {
            press(ui, 0, x, y);
        }
        press(ui, 64 + y % 2, 10, y);
    }
    assert_int_equal(requests, 0);
    assert_int_equal(ui->state.page, PAGE_MAIN);
    assert_false(ui->state.has_detail);
}

static void the_mouse_opens_nothing_and_answers_no_form(void **state)
{
    static const struct ui_form form = {
        .title = "T", .cancel = "Cancel", .act = "Do", .left_ns = -1};
    struct ui *ui = begin();

    (void)state;
    world_kill(&world, 0);
    world_run(&world, 70);
    press_everywhere(ui);
    ui_open_form(ui, &form, "");
    press_everywhere(ui);
    assert_true(ui->has_form);
    assert_false(ui->form_view.has_act_focus);
    end(ui);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_click_selects_the_row_under_the_pointer),
        cmocka_unit_test(the_wheel_scrolls_a_page),
        cmocka_unit_test(the_mouse_opens_nothing_and_answers_no_form),
    };

    return cmocka_run_group_tests_name("ui_mouse", tests, NULL, NULL);
}
