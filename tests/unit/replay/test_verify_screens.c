/*
 * test_verify_screens.c - a recording gives the same frames whichever way one came, at any size and
 * in any look; and those of its console, or it says which not.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/config/version.h"
#include "farshore/record/player.h"
#include "farshore/replay/verify_screens.h"
#include "farshore/ui/saved.h"
#include "farshore/ui/ui.h"
#include "support/record/world.h"

#define SECONDS 40
#define LOOKS 6
#define PLACES_MOST 400
#define JUMPS 60

static struct world world;
static char path[WORLD_PATH_BYTES];

static void begin(void)
{
    world_begin(&world);
    struct recorder_options options = world_options(&world);
    options.head.version = FARSHORE_VERSION;
    options.limits.frame_ns = 3 * NS_PER_S;
    options.limits.snapshot_events = 1500;
    world_open(&world, &options);
}

static void end(void)
{
    world_close(&world, ST_OK);
    world_path(&world, 0, path);
}

/* ---- two replays ---- */

static struct ui *open_look(size_t look)
{
    static const int sizes[][2] = {{120, 36}, {80, 24}, {200, 50}};
    struct ui_options options = {.is_ascii = look >= LOOKS / 2};
    struct theme theme;
    struct ui *ui;

    theme_init(&theme);
    if (look >= LOOKS / 2) {
        theme_make_mono(&theme);
        options.theme = &theme;
    }
    assert_int_equal(ui_create(&options, &ui, NULL), ST_OK);
    ui_resize(ui, sizes[look % 3][0], sizes[look % 3][1]);
    return ui;
}

static void two_replays_give_the_same_frames_at_any_size_and_in_any_look(void **state)
{
    static uint64_t hashes[PLACES_MOST][LOOKS];
    static uint64_t seqs[PLACES_MOST];
    const struct event *event;
    struct ui *looks[LOOKS];
    struct player *player;
    size_t places = 0;

    (void)state;
    begin();
    world_play(&world, SECONDS);
    end();
    assert_int_equal(player_open(path, &player, NULL), ST_OK);
    for (size_t i = 0; i < LOOKS; i++) {
        looks[i] = open_look(i);
    }
    while (player_next(player, &event, NULL) == ST_OK) {
        if (event->type != EVT_TICK || places == PLACES_MOST) {
            continue;
        }
        for (size_t i = 0; i < LOOKS; i++) {
            (void)ui_draw(looks[i], player_model(player));
            hashes[places][i] = ui_hash(looks[i]);
        }
        seqs[places++] = event->seq;
    }
    assert_true(places >= SECONDS);
    for (size_t jump = 0; jump < JUMPS; jump++) {
        size_t place = jump * 7919 % places;
        assert_int_equal(player_seek_seq(player, seqs[place], NULL), ST_OK);
        for (size_t i = 0; i < LOOKS; i++) {
            struct ui *fresh = open_look(i);
            (void)ui_draw(fresh, player_model(player));
            assert_true(ui_hash(fresh) == hashes[place][i]);
            ui_destroy(fresh);
        }
    }
    for (size_t i = 0; i < LOOKS; i++) {
        ui_destroy(looks[i]);
    }
    player_close(player);
    world_end(&world);
}

/* ---- against the console ---- */

/* As the console does it: what is drawn from first, then the frame. */
static void show(struct ui *ui, uint64_t lie)
{
    struct strbuf saved;

    strbuf_init(&saved, alloc_heap());
    ui_save(ui, &saved);
    struct event screen = {.type = EVT_SCREEN, .u.screen = {saved.text}};
    reference_put(&world.reference, &screen);
    (void)ui_draw(ui, world.model);
    struct event shown = {.type = EVT_SHOWN, .u.shown = {ui_hash(ui) + lie}};
    reference_put(&world.reference, &shown);
    strbuf_destroy(&saved);
}

static void what_stood_on_the_screen_is_drawn_again_or_told(void **state)
{
    struct screens_report report;
    struct ui *ui = open_look(0);

    (void)state;
    begin();
    for (int i = 0; i < SECONDS; i++) {
        world_play(&world, 1);
        show(ui, i == 17 || i == 23 ? 1 : 0);
        ui_input_bytes(ui, world.model, i % 5 == 3 ? "?" : "j", 1);
    }
    ui_open_check(ui);
    show(ui, 0);
    end();
    assert_int_equal(screens_verify(path, &report, NULL), ST_OK);
    assert_int_equal(report.different, 2);
    assert_true(report.different_at_ns[0] > WORLD_BEGIN_NS + 17 * NS_PER_S);
    assert_int_equal(report.same, SECONDS - 2);
    assert_int_equal(report.gap_count, 1);
    assert_string_equal(report.gaps[0].why, "the page of :check");
    assert_true(report.states_same > 3);
    assert_int_equal(report.states_different, 0);
    ui_destroy(ui);
    world_end(&world);
}

static void frames_of_another_version_are_not_compared(void **state)
{
    struct screens_report report;
    struct ui *ui = open_look(0);

    (void)state;
    world_begin(&world);
    struct recorder_options options = world_options(&world);
    world_open(&world, &options);
    world_play(&world, 2);
    show(ui, 0);
    end();
    assert_int_equal(screens_verify(path, &report, NULL), ST_OK);
    assert_int_equal(report.same + report.different, 0);
    assert_string_equal(report.gaps[0].why, "farshore 1.2.3 drew them");
    assert_int_equal(screens_verify("/nonexistent", &report, NULL), ST_IO);
    ui_destroy(ui);
    world_end(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(two_replays_give_the_same_frames_at_any_size_and_in_any_look),
        cmocka_unit_test(what_stood_on_the_screen_is_drawn_again_or_told),
        cmocka_unit_test(frames_of_another_version_are_not_compared),
    };

    return cmocka_run_group_tests_name("app_verify_screens", tests, NULL, NULL);
}
