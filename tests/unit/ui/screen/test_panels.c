/*
 * test_panels.c - walk the lists of panels and pages: what every descriptor must provide.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/core/formats/connections.h"
#include "farshore/ui/connections.h"
#include "farshore/ui/saved.h"
#include "support/ui/world.h"
#include "ui/screen/ui_impl.h"

static struct world world;

static struct ui *open_ui(int cols, int rows)
{
    struct ui *ui = NULL;

    assert_int_equal(ui_create(&(struct ui_options){.is_ascii = true}, &ui, NULL), ST_OK);
    ui_resize(ui, cols, rows);
    return ui;
}

/* Steps come in ascending order, only ever take rows away, and end by hiding the panel. */
static void check_shrink_steps(const struct shrink_step steps[SHRINK_STEPS])
{
    size_t count = 1;

    assert_true(steps[0].order > 0);
    for (; count < SHRINK_STEPS && steps[count].order > 0; count++) {
        assert_true(steps[count].order > steps[count - 1].order);
        assert_true(steps[count].min_rows < steps[count - 1].min_rows);
    }
    assert_int_equal(steps[count - 1].min_rows, 0);
}

static void every_panel_is_complete(void **state)
{
    (void)state;
    for (enum ui_panel id = 0; id < UI_PANELS; id++) {
        const struct panel *panel = panel_by_id(id);
        for (enum ui_panel other = 0; other < id; other++) {
            assert_string_not_equal(panel->name, panel_by_id(other)->name);
        }
        assert_non_null(panel->draw);
        assert_true((panel->count == NULL) == (panel->identify == NULL));
        assert_true(panel->count == NULL ? panel->detail == NULL : panel->no_rows_hint == NULL);
        for (enum screen_shape shape = 0; shape < SHAPES && panel->want != NULL; shape++) {
            check_shrink_steps(panel->shrink[shape]);
        }
    }
}

static void check_layout(int cols, int rows, int rows_wanted)
{
    struct layout layout;
    int wanted[UI_PANELS];

    for (enum ui_panel id = 0; id < UI_PANELS; id++) {
        wanted[id] = panel_by_id(id)->want != NULL ? rows_wanted : 0;
    }
    layout_begin(&layout, cols, rows);
    layout_place(&layout, wanted);
    for (enum ui_panel id = 0; id < UI_PANELS; id++) {
        const struct rect *a = &layout.panels[id];
        assert_true(a->rows >= 0 && a->y >= layout.body.y && a->x + a->cols <= cols);
        assert_true(a->y + a->rows <= layout.body.y + layout.body.rows);
        assert_true(a->rows >= wanted[id] || rows_wanted * UI_PANELS > layout.body.rows);
        for (const struct rect *b = layout.panels; b < a; b++) {
            assert_true(a->rows == 0 || b->y + b->rows <= a->y);
        }
    }
}

static void panels_fit_without_overlap_at_every_height(void **state)
{
    (void)state;
    for (int rows = 1; rows <= 100; rows++) {
        for (int wanted = 2; wanted <= 20; wanted++) {
            check_layout(LAYOUT_WIDE_COLS - 1, rows, wanted);
            check_layout(LAYOUT_WIDE_COLS, rows, wanted);
        }
    }
}

static void every_page_is_complete_and_owns_its_name_and_key(void **state)
{
    struct keymap keymap;

    (void)state;
    keymap_init(&keymap);
    for (enum ui_page id = PAGE_MAIN + 1; id < UI_PAGES; id++) {
        const struct page *page = page_by_id(id);
        for (enum ui_page other = 0; other < id; other++) {
            assert_string_not_equal(page->name, page_by_id(other)->name);
        }
        assert_true((page->draw == NULL) == (page->title == NULL));
        assert_true((page->help == NULL) == (id == PAGE_CHECK || id == PAGE_HELP));
        if (page_action(id) != ACTION_NONE) {
            assert_int_equal(action_by_name(page->name), page_action(id));
        }
        if (page->key != NULL) {
            assert_true(key_is_valid(page->key));
            assert_int_equal(keymap_lookup(&keymap, KEYS_MAIN, page->key), page_action(id));
            assert_int_equal(keymap_lookup(&keymap, KEYS_PAGE, page->key), page_action(id));
        }
    }
}

static void assert_survives_a_recording(struct ui *ui, const struct model *model)
{
    struct ui *again = open_ui(1, 1);
    struct strbuf saved;

    strbuf_init(&saved, alloc_heap());
    (void)ui_draw(ui, model);
    ui_save(ui, &saved);
    assert_int_equal(ui_load(again, saved.text, NULL), ST_OK);
    (void)ui_draw(again, model);
    assert_int_equal(again->state.page, ui->state.page);
    assert_int_equal(again->state.focus, ui->state.focus);
    assert_int_equal(ui_hash(again), ui_hash(ui));
    strbuf_destroy(&saved);
    ui_destroy(again);
}

static void every_page_opens_by_name_and_is_recorded(void **state)
{
    const struct model *model = *state;

    for (enum ui_page id = 0; id < UI_PAGES; id++) {
        if (page_action(id) == ACTION_NONE) {
            continue;
        }
        struct ui *ui = open_ui(120, 36);
        (void)ui_draw(ui, model);
        uint64_t main_page = ui_hash(ui);
        ui_run_line(ui, model, page_by_id(id)->name);
        assert_int_equal(ui->state.page, id);
        assert_survives_a_recording(ui, model);
        assert_int_not_equal(ui_hash(ui), main_page);
        ui_run_line(ui, model, page_by_id(id)->name);
        assert_int_equal(ui->state.page, PAGE_MAIN);
        assert_non_null(panel_by_id(ui->state.focus)->want);
        ui_destroy(ui);
    }
}

static void enter_opens_what_every_panel_declares(void **state)
{
    static const struct connections one = {.state = CONNECTIONS_POLLING, .count = 1};
    const struct model *model = *state;

    for (enum ui_panel id = 0; id < UI_PANELS; id++) {
        const struct panel *panel = panel_by_id(id);
        struct ui *ui = open_ui(120, 36);
        ui_set_connections(ui, &one);
        ui->state.focus = id;
        (void)ui_draw(ui, model);
        ui_run_line(ui, model, "last");
        ui_run_line(ui, model, "detail");
        assert_int_equal(ui->state.has_detail, panel->detail != NULL);
        assert_int_equal(ui->state.page, panel->detail != NULL ? PAGE_MAIN : panel->page);
        if (id != PANEL_CONNECTIONS) { /* its page is marked as not recorded */
            assert_survives_a_recording(ui, model);
        }
        ui_destroy(ui);
    }
}

static int make_model(void **state)
{
    world_init(&world, 3);
    world_start(&world);
    world_run(&world, 10);
    world_put(&world, (struct event){.type = EVT_CONSUMER,
                                     .u.consumer = {.server = "rg1-n1",
                                                    .account = "APP",
                                                    .stream = world.mirror[0].origin,
                                                    .consumer = "worker"}});
    world_put(&world, (struct event){.type = EVT_PAST_APPLICATION,
                                     .u.past_application = {.cluster = "rg1",
                                                            .account_key = "APP",
                                                            .name = "billing",
                                                            .run = "run",
                                                            .before = 1}});
    world_put(&world, (struct event){.type = EVT_APPLICATIONS,
                                     .u.applications = {.run = "run",
                                                        .from = "rg1",
                                                        .to = "rg2",
                                                        .ended_at_ns = 1,
                                                        .is_done = true,
                                                        .clients_at_ns = 1}});
    world_put(&world,
              (struct event){.type = EVT_ACCOUNT_STORAGE,
                             .u.account_storage = {
                                 .account_key = "APP", .file_bytes = 2, .file_limit_bytes = 1}});
    world_run(&world, 2);
    world_put(&world, (struct event){.type = EVT_KUBE_CONFIG});
    world_put(&world, (struct event){.type = EVT_KUBE_CLUSTER, .u.kube_cluster.region = "rg1"});
    *state = world.model;
    return 0;
}

static int destroy_model(void **state)
{
    (void)state;
    world_destroy(&world);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_panel_is_complete),
        cmocka_unit_test(panels_fit_without_overlap_at_every_height),
        cmocka_unit_test(every_page_is_complete_and_owns_its_name_and_key),
        cmocka_unit_test(every_page_opens_by_name_and_is_recorded),
        cmocka_unit_test(enter_opens_what_every_panel_declares),
    };

    return cmocka_run_group_tests(tests, make_model, destroy_model);
}
