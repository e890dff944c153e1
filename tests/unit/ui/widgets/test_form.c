/*
 * test_form.c - forms: what they look like at every size, and which of their lines are in view.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/ui/saved.h"
#include "farshore/ui/ui.h"

#include "support/ui/forms.h"
#include "support/ui/frame.h"
#include "support/ui/golden.h"
#include "ui/screen/ui_impl.h"
#include "ui/term/grid.h"

/* From its saved state and the model alone. */
static void assert_drawn_again(const struct ui *ui)
{
    struct ui *again = forms_open_ui(false, false, 80, 24);
    struct strbuf state;

    strbuf_init(&state, alloc_heap());
    ui_save(ui, &state);
    assert_int_equal(ui_load(again, state.text, NULL), ST_OK);
    (void)ui_draw(again, world.model);
    assert_int_equal(ui_hash(again), ui_hash(ui));
    strbuf_destroy(&state);
    ui_destroy(again);
}

static void shoot(const char *name, void (*make)(struct ui_form *form), const char *typed, int cols,
                  int rows, const char *look)
{
    static struct ui_form form;
    struct ui *ui = forms_open_ui(strcmp(look, "utf8") != 0, strcmp(look, "mono") == 0, cols, rows);
    struct strbuf text;
    char file[128];

    make(&form);
    ui_open_form(ui, &form, typed);
    (void)ui_draw(ui, world.model);
    frame_check(&ui->grid);
    assert_drawn_again(ui);
    strbuf_init(&text, alloc_heap());
    if (strcmp(look, "mono") == 0) {
        grid_dump_roles(&ui->grid, &text);
    } else {
        ui_dump(ui, &text);
    }
    (void)snprintf(file, sizeof(file), "form-%s-%dx%d-%s", name, cols, rows, look);
    golden_compare(file, &text);
    strbuf_destroy(&text);
    ui_destroy(ui);
}

/* As a run that was refused, or has only begun. */
static void a_small_form_has_its_frame_too(void **state)
{
    static struct ui_form form;
    struct ui *ui = forms_open_ui(false, false, 120, 36);
    struct strbuf text;
    (void)state;
    (void)strcpy(form.title, "BEGINNING");
    (void)strcpy(form.cancel, "Hide");
    form.left_ns = -1;
    ui_form_add(&form, SEV_INFO, "", "", -1, "Nothing was sent yet.");
    ui_open_form(ui, &form, "");
    (void)ui_draw(ui, world.model);
    strbuf_init(&text, alloc_heap());
    ui_dump(ui, &text);
    assert_non_null(strstr(text.text, "BEGINNING"));
    strbuf_destroy(&text);
    ui_destroy(ui);
}

static void forms_say_what_matters_first(void **state)
{
    (void)state;
    shoot("plan", forms_plan, "failover rg2", 120, 36, "ascii");
    shoot("plan", forms_plan, "failover rg2", 120, 36, "utf8");
    shoot("plan", forms_plan, "failover rg2", 120, 36, "mono");
    shoot("plan", forms_plan, "failover rg2", 80, 24, "ascii");
    shoot("plan", forms_plan, "failover rg1 2", 80, 24, "mono");
    shoot("plan", forms_plan, SENTENCE, 40, 12, "ascii");
    shoot("refused", forms_refused, SENTENCE, 80, 24, "ascii");
    shoot("arm", forms_arm, "INC-1042 rg1 is gone", 80, 24, "ascii");
    shoot("stopped", forms_stopped, "", 80, 24, "ascii");
    shoot("stopped", forms_stopped, "", 120, 36, "utf8");
}

static void a_form_survives_every_size(void **state)
{
    static struct ui_form form;
    struct ui *ui = forms_open_ui(false, false, 80, 24);

    (void)state;
    forms_plan(&form);
    ui_open_form(ui, &form, SENTENCE);
    for (int cols = 1; cols < 130; cols += 3) {
        for (int rows = 1; rows < 40; rows++) {
            ui_resize(ui, cols, rows);
            (void)ui_draw(ui, world.model);
            frame_check(&ui->grid);
        }
    }
    ui_destroy(ui);
}

static bool shows(struct ui *ui, const char *text)
{
    struct strbuf screen;

    (void)ui_draw(ui, world.model);
    strbuf_init(&screen, alloc_heap());
    ui_dump(ui, &screen);
    bool is_there = strstr(screen.text, text) != NULL;
    strbuf_destroy(&screen);
    return is_there;
}

static void a_word_longer_than_its_row_keeps_its_end(void **state)
{
    static struct ui_form form;
    struct ui *ui = forms_open_ui(false, false, 80, 24);

    (void)state;
    forms_plan(&form);
    memset(form.wanted, 'w', 100);
    (void)strcpy(form.wanted + 100, ",G33:LAST");
    ui_open_form(ui, &form, "");
    assert_true(shows(ui, ",G33:LAST"));
    ui_destroy(ui);
}

static void the_line_that_matters_is_in_view_until_somebody_scrolls(void **state)
{
    static struct ui_form form;
    struct ui *ui = forms_open_ui(false, false, 80, 24);

    (void)state;
    form = (struct ui_form){.title = "RUN", .cancel = "Hide", .left_ns = -1, .pinned = 1};
    ui_form_add(&form, SEV_INFO, "RUNNING", "", -1, "how it stands");
    for (int i = 1; i < 60; i++) {
        char text[32];
        (void)snprintf(text, sizeof(text), "step <%d>", i);
        ui_form_add(&form, SEV_OK, "DONE", "", -1, text);
    }
    form.follow = 40;
    ui_open_form(ui, &form, "");
    assert_true(shows(ui, "how it stands") && shows(ui, "step <40>") && !shows(ui, "step <1>"));
    assert_drawn_again(ui);
    for (int i = 0; i < 8; i++) {
        forms_press(ui, "\x1b[5~");
    }
    assert_true(shows(ui, "how it stands") && shows(ui, "step <1>") && !shows(ui, "step <40>"));
    form.follow = 41;
    ui_set_form(ui, &form);
    assert_true(shows(ui, "step <1>"));
    assert_drawn_again(ui);
    ui_destroy(ui);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(forms_say_what_matters_first),
        cmocka_unit_test(a_small_form_has_its_frame_too),
        cmocka_unit_test(a_form_survives_every_size),
        cmocka_unit_test(a_word_longer_than_its_row_keeps_its_end),
        cmocka_unit_test(the_line_that_matters_is_in_view_until_somebody_scrolls),
    };

    return cmocka_run_group_tests_name("ui_form", tests, forms_begin, forms_end);
}
