/*
 * test_replay_chart.c - a recording is read into the chart completely, wherever the replay begins.
 */
#include "replay/replay_chart.h"

#include "farshore/base/duration.h"
#include "farshore/core/advice/chart.h"
#include "support/cmocka_all.h"
#include "support/record/world.h"

#define MINUTES 17 /* the reading begins 15 minutes before the position */

/* The columns, of a minute each, whose events the chart has. */
static int minutes_read(const struct player *player, const struct ui_replay *shown)
{
    struct chart_axis axis;
    int64_t runs[MINUTES];
    int count = 0;

    chart_axis_even(&axis, player_first(player).mono_ns, player_last(player).mono_ns, MINUTES);
    chart_curve(shown->chart, CHART_RUNS, &axis, runs);
    for (int i = 0; i < MINUTES; i++) {
        count += runs[i] != CHART_UNRECORDED ? 1 : 0;
    }
    return count;
}

static void a_replay_from_the_end_charts_the_beginning_too(void **state)
{
    static struct world world;
    struct ui_replay shown = {.chart = NULL};
    struct replay_chart *reader = NULL;
    struct player *player = NULL;
    char path[WORLD_PATH_BYTES];

    (void)state;
    world_begin(&world);
    const struct recorder_options options = world_options(&world);
    world_open(&world, &options);
    world_play(&world, MINUTES * 60);
    world_close(&world, ST_OK);
    world_path(&world, 0, path);
    assert_int_equal(player_open(path, &player, NULL), ST_OK);
    assert_int_equal(player_seek(player, player_last(player).mono_ns, NULL), ST_OK);
    assert_int_equal(replay_chart_open(path, &reader, NULL), ST_OK);
    assert_false(replay_chart_has_work(reader));
    assert_true(replay_chart_show(reader, player, NULL, &shown));
    assert_true(shown.is_reading);
    assert_int_equal(minutes_read(player, &shown), 0);
    while (replay_chart_has_work(reader)) {
        (void)replay_chart_run(reader);
    }
    assert_false(replay_chart_show(reader, player, NULL, &shown));
    assert_false(shown.is_reading);
    assert_int_equal(minutes_read(player, &shown), MINUTES);
    replay_chart_close(reader);
    player_close(player);
    world_end(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_replay_from_the_end_charts_the_beginning_too),
    };

    return cmocka_run_group_tests_name("replay_chart", tests, NULL, NULL);
}
