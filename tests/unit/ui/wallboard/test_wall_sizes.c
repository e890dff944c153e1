/*
 * test_wall_sizes.c - from 80x24 to 300x80, with 200 streams and long names, the wallboard fills the
 * screen, leaves nothing out and cuts no text beside empty space.
 *
 * The tests follow one incident, and so depend on their order.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"

#include "support/core/large_world.h"
#include "support/ui/frame.h"
#include "ui/screen/ui_impl.h"
#include "ui/wallboard/wall_text.h"

#define ON_CALL "Platform SRE (Ana Lindqvist), +44 20 7946 0123, #incident-platform"
#define BLANK_ROWS_MOST 2
#define HOLE "          " /* wider than any gap between two texts */

static struct large_world *world;
static struct plan *failover;

static bool is_empty(const struct cell *cell)
{
    return strcmp(cell->text, " ") == 0 && cell->role < ROLE_HEADLINE_OK;
}

/* Returns what is wrong; NULL nothing. */
static const char *check_filled(const struct grid *grid)
{
    int blank_rows = 0, full_rows = 0;

    for (int y = 0; y < grid->rows; y++) {
        int end = grid->cols;
        while (end > 0 && is_empty(grid_cell(grid, end - 1, y))) {
            end--;
        }
        blank_rows = end == 0 ? blank_rows + 1 : 0;
        full_rows += end >= grid->cols - 4 ? 1 : 0;
        if (blank_rows > (y == grid->rows - 1 ? 1 : BLANK_ROWS_MOST)) {
            return "blank rows";
        }
    }
    return full_rows < grid->rows / 4 ? "the right side is empty" : NULL;
}

static const char *check_words(char *text, const char *const *wanted)
{
    static const char *const always[] = {LARGE_PRIMARY,
                                         LARGE_STANDBY,
                                         "gateway",
                                         "DNS",
                                         "WRITES",
                                         "MIRROR LAG",
                                         "RUNNING",
                                         "Platform SRE",
                                         "#incident-platform",
                                         "\xe2\x96\x88",
                                         NULL};

    for (const char *const *word = always; *word != NULL; word++) {
        if (strstr(text, *word) == NULL) {
            return *word;
        }
    }
    for (; *wanted != NULL; wanted++) {
        if (strstr(text, *wanted) == NULL) {
            return *wanted;
        }
    }
    for (char *row = text, *end; (end = strchr(row, '\n')) != NULL; row = end + 1) {
        *end = '\0';
        bool is_cut = strstr(row, "\xe2\x80\xa6") != NULL && strstr(row, HOLE) != NULL;
        *end = '\n';
        if (is_cut) {
            return "a text is cut beside empty space";
        }
    }
    return NULL;
}

/* The sizes are those on both sides of each change of the layout, and some between. */
static void check_sizes(enum theme_role banner, const char *const *wanted)
{
    static const int cols[] = {80,  91,  100, 109, 110, 127, 139, 140,
                               150, 160, 183, 209, 210, 240, 300};
    static const int rows[] = {24, 25, 28, 33, 34, 40, 44, 45, 50, 62, 68, 74, 80};
    struct ui *ui = NULL;

    assert_int_equal(
        ui_create(&(struct ui_options){.is_wall = true, .has_one_model = true}, &ui, NULL), ST_OK);
    ui_set_top(ui, &(struct ui_top){.mode = "WALLBOARD", .on_call = ON_CALL});
    for (size_t i = 0; i < ARRAY_COUNT(cols) * ARRAY_COUNT(rows); i++) {
        struct strbuf text;
        ui_resize(ui, cols[i % ARRAY_COUNT(cols)], rows[i / ARRAY_COUNT(cols)]);
        (void)ui_draw(ui, world->model);
        frame_check(&ui->grid);
        assert_int_equal(grid_cell(&ui->grid, 0, 1)->role, banner);
        strbuf_init(&text, alloc_heap());
        ui_dump(ui, &text);
        const char *fault = check_filled(&ui->grid);
        fault = fault != NULL ? fault : check_words(text.text, wanted);
        if (fault != NULL) {
            (void)fputs(text.text, stderr);
            fail_msg("%dx%d: %s", ui->grid.cols, ui->grid.rows, fault);
        }
        strbuf_destroy(&text);
    }
    ui_destroy(ui);
}

static void the_stalled_stream_has_its_whole_name(void **state)
{
    (void)state;
    check_sizes(ROLE_HEADLINE_OK, (const char *const[]){"served from " LARGE_PRIMARY, "STALLED",
                                                        world->streams[LARGE_BROKEN].name, NULL});
}

static void the_outage_has_its_figure(void **state)
{
    (void)state;
    large_kill(world);
    check_sizes(ROLE_HEADLINE_CRIT,
                (const char *const[]){"not served", "618 messages (up to 1,102", NULL});
}

static void the_run_has_its_operator(void **state)
{
    (void)state;
    failover = large_plan(world, VERB_FAILOVER);
    large_run_until(world, failover, failover->step_count / 2);
    check_sizes(ROLE_HEADLINE_WARN, (const char *const[]){"moving to " LARGE_STANDBY, "ana", NULL});
}

static void the_time_after_it_is_served(void **state)
{
    (void)state;
    large_run_until(world, failover, failover->step_count);
    large_pass(world, 15);
    check_sizes(ROLE_HEADLINE_OK,
                (const char *const[]){"served from " LARGE_STANDBY, "is missing",
                                      "only " LARGE_STANDBY " has the streams", NULL});
}

static void expect_text(const struct wall_text *parts, int cols, int rows, const char *wanted)
{
    struct theme theme;
    struct grid grid;
    struct strbuf text;

    theme_init(&theme);
    grid_init(&grid, alloc_heap());
    grid.is_ascii = true;
    assert_true(grid_resize(&grid, cols, rows));
    struct area area = grid_area(&grid, &theme);
    wall_text_draw(&area, parts);
    strbuf_init(&text, alloc_heap());
    grid_dump(&grid, &text);
    assert_string_equal(text.text, wanted);
    strbuf_destroy(&text);
    grid_destroy(&grid);
}

static void a_part_that_does_not_fit_leaves_its_room_to_the_next(void **state)
{
    struct wall_text text = {0};

    (void)state;
    wall_text_add(&text, ROLE_TEXT, 0, "rg1 down: no reply");
    wall_text_brief_clause(&text, ":");
    wall_text_add(&text, ROLE_TEXT, 1, "a reason of many, many words");
    wall_text_add(&text, ROLE_TEXT, 2, "3/3");
    expect_text(&text, 6, 1, "rg1 d+\n");
    expect_text(&text, 14, 1, "rg1 down   3/3\n");
    expect_text(&text, 24, 1, "rg1 down: no reply   3/3\n");
    expect_text(&text, 10, 3, "rg1 down: \nno reply  \n3/3       \n");
}

static int begin(void **state)
{
    (void)state;
    world = large_begin();
    return 0;
}

static int end(void **state)
{
    (void)state;
    plan_destroy(failover);
    large_end(world);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_stalled_stream_has_its_whole_name),
        cmocka_unit_test(the_outage_has_its_figure),
        cmocka_unit_test(the_run_has_its_operator),
        cmocka_unit_test(the_time_after_it_is_served),
        cmocka_unit_test(a_part_that_does_not_fit_leaves_its_room_to_the_next),
    };

    return cmocka_run_group_tests_name("ui_wall_sizes", tests, begin, end);
}
