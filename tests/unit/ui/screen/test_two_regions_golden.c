/*
 * test_two_regions_golden.c - each screen for two regions of three, with failover.accept_two_regions.
 *
 * The failover's form and its run are in console/forms/test_form_screens.c.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/core/advice/chart.h"
#include "farshore/ui/replay_view.h"

#include "support/core/plan_world.h"
#include "support/ui/colour.h"
#include "support/ui/golden.h"
#include "ui/screen/ui_impl.h"
#include "ui/term/grid.h"

struct shot {
    const char *name;
    const char *keys;
    bool is_wall;
    bool has_legend; /* which shows the colours of warnings */
};

static const struct shot screens[] = {
    {.name = "console", .keys = ""},
    {.name = "wall", .keys = "", .is_wall = true},
    {.name = "evidence", .keys = "e"},
    {.name = "topology", .keys = "eG"},
    {.name = "links", .keys = "l", .has_legend = true},
    {.name = "raft", .keys = "R"},
    {.name = "log", .keys = "L"},
    {.name = "servers", .keys = "\t\tz"},
    {.name = "region", .keys = "\t\t\r"},
};

static const int sizes[][2] = {{120, 36}, {80, 24}};

static struct chart *chart;

static void expect_calm(const struct grid *grid, const char *file)
{
    for (int y = 0; y < grid->rows; y++) {
        for (int x = 0; x < grid->cols; x++) {
            enum theme_role role = grid_cell(grid, x, y)->role;
            if (role == ROLE_WARN || role == ROLE_CRIT || role == ROLE_BIG_WARN ||
                role == ROLE_BIG_CRIT) {
                fail_msg("%s warns in line %d, column %d", file, y + 1, x + 1);
            }
        }
    }
}

/* replay: NULL for the live console. */
static void shoot(const struct shot *shot, bool is_calm, const struct ui_replay *replay)
{
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        char file[128];
        struct strbuf text;
        struct ui *ui;
        assert_int_equal(ui_create(&(struct ui_options){.is_wall = shot->is_wall}, &ui, NULL),
                         ST_OK);
        ui_resize(ui, sizes[i][0], sizes[i][1]);
        if (replay != NULL) {
            ui_set_replay(ui, replay);
        }
        (void)ui_draw(ui, world.model);
        ui_input_bytes(ui, world.model, shot->keys, strlen(shot->keys));
        (void)ui_draw(ui, world.model);
        strbuf_init(&text, alloc_heap());
        ui_dump(ui, &text);
        (void)snprintf(file, sizeof(file), "two-regions-%s-%s-%dx%d-utf8",
                       is_calm ? "calm" : "down", shot->name, sizes[i][0], sizes[i][1]);
        colour_write(ui, file);
        golden_compare(file, &text);
        if (is_calm && !shot->has_legend) {
            expect_calm(&ui->grid, file);
        }
        strbuf_destroy(&text);
        ui_destroy(ui);
    }
}

static void shoot_screens(bool is_calm)
{
    for (size_t i = 0; i < sizeof(screens) / sizeof(screens[0]); i++) {
        shoot(&screens[i], is_calm, NULL);
    }
}

static void pass_seconds(unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        plan_world_second();
        chart_take(chart, world.model, &(struct event){.type = EVT_TICK});
    }
}

static int begin(void **state)
{
    (void)state;
    chart = chart_create(alloc_heap());
    plan_world_begin_two_regions();
    world_post(&world,
               &(struct event){.type = EVT_RECORDER, .u.recorder = {.health = RECORDER_ON}});
    world_post(&world, &(struct event){.type = EVT_LOCK, .u.lock = {.state = LOCK_FREE}});
    return 0;
}

static int end(void **state)
{
    chart_destroy(chart);
    return plan_world_end(state);
}

static void no_screen_warns_while_all_servers_are_up(void **state)
{
    (void)state;
    pass_seconds(10);
    shoot_screens(true);
}

static void the_quorum_is_lost_with_the_primary(void **state)
{
    struct ui_replay replay = {.kind = UI_REPLAY_FILE,
                               .file = "INC-1042.frec",
                               .health = "verified ok",
                               .speed_pct = 100,
                               .first_at_ns = world.at_ns,
                               .first_mono_ns = world.now_ns,
                               .chart = chart,
                               .incidents = 1};
    (void)state;
    pass_seconds(10);
    world.leader = -1;
    memset(world.is_alive, 0, 3 * sizeof(world.is_alive[0]));
    world_conn(&world, "rg1", CONN_LOST);
    pass_seconds(30);
    shoot_screens(false);
    replay.last_at_ns = world.at_ns;
    replay.position_ns = replay.length_ns = replay.last_at_ns - replay.first_at_ns;
    shoot(&(struct shot){.name = "replay", .keys = ""}, false, &replay);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(no_screen_warns_while_all_servers_are_up, begin, end),
        cmocka_unit_test_setup_teardown(the_quorum_is_lost_with_the_primary, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
