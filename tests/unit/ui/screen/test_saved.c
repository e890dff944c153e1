/*
 * test_saved.c - a saved state draws the frame that stood there: whatever was typed, at any size,
 * whatever happened in the world; and no state from a file does more than be refused.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/ui/saved.h"
#include "farshore/ui/ui.h"

#include "support/random.h"
#include "support/ui/world.h"
#include "ui/screen/ui_impl.h"
#include "ui/term/grid.h"

#define STEPS_PLAYED 2500

static const struct ui_command commands[] = {{"theme", "theme NAME: other colours"},
                                             {"status", "what status would say"}};

static struct ui *open_ui(bool is_wall)
{
    struct ui_options options = {
        .commands = commands, .command_count = 2, .has_one_model = true, .is_wall = is_wall};
    struct ui *ui;

    assert_int_equal(ui_create(&options, &ui, NULL), ST_OK);
    return ui;
}

static void save(const struct ui *ui, struct strbuf *text)
{
    strbuf_reset(text);
    ui_save(ui, text);
    assert_false(text->has_failed);
}

/* The frame of `ui` again, from its saved state and the model alone. */
static void assert_drawn_again(struct ui *ui, struct ui *again, const struct model *model)
{
    struct strbuf state;
    struct strbuf left;
    struct strbuf right;
    struct err err = {0};

    strbuf_init(&state, alloc_heap());
    save(ui, &state);
    (void)ui_draw(ui, model);
    assert_int_equal(ui_load(again, state.text, &err), ST_OK);
    assert_true(ui_saved_gap(again) == NULL || ui->state.page == PAGE_CHECK);
    (void)ui_draw(again, model);
    if (ui_hash(again) != ui_hash(ui) && ui->state.page != PAGE_CHECK) {
        strbuf_init(&left, alloc_heap());
        strbuf_init(&right, alloc_heap());
        grid_dump_roles(&ui->grid, &left);
        grid_dump_roles(&again->grid, &right);
        fail_msg("%s\n%s\n---\n%s", state.text, left.text, right.text);
    }
    strbuf_destroy(&state);
}

static void play_world(struct world *world, struct test_random *random)
{
    int region = (int)test_random_below(random, 3);

    switch (test_random_below(random, 12)) {
    case 0:
        world_kill(world, region);
        break;
    case 1:
        world->is_up[region] = true;
        world->is_cut[region] = false;
        break;
    case 2:
        world_cut(world, region);
        break;
    case 3:
        world->mirror[test_random_below(random, 20)].behind =
            (int64_t)test_random_below(random, 3000);
        break;
    case 4:
        world->mirror[test_random_below(random, 20)].is_stalled = test_random_below(random, 2) == 0;
        break;
    default:
        break;
    }
    world_run(world, 1);
}

static void play_keys(struct ui *ui, const struct model *model, struct test_random *random)
{
    static const char *const keys[] = {
        "?",
        "S",
        "C",
        "R",
        "x",
        "*",
        "v",
        "c",
        "l",
        "L",
        "e",
        "d",
        "j",
        "k",
        "\r",
        "\x1b",
        "G",
        "z",
        "s",
        "s",
        "u",
        "\t",
        "\t",
        "/",
        "MI",
        "\r",
        ":",
        "th\t",
        " ",
        "P",
        "g",
        "m",
        "\x7f",
        "R_",
        "0",
        "|",
        "\"",
        "\\",
        "\x15",
        "\x1b[D",
        "\x1b[C",
        "\x1b[H",
        "\x1b[A",
        "\xe6\x97\xa5",
        "e\xcc\x81",
        "\xe2\x80\xae",
        "\x1b[200~a\tb\xe2\x80\x8b z\x1b[201~",
    };
    const char *key = keys[test_random_below(random, sizeof(keys) / sizeof(keys[0]))];

    ui_input_bytes(ui, model, key, strlen(key));
    if (ui_input_timeout_ms(ui) > 0) {
        ui_input_timeout(ui, model);
    }
}

static void play(bool is_wall)
{
    static struct world world;
    static char names[20][24];
    struct test_random random = {.state = is_wall ? 5 : 3};
    struct ui *ui = open_ui(is_wall);
    struct ui *again = open_ui(false);

    again->has_one_model = false; /* it works all out anew each time */
    world_init(&world, 3);
    for (int i = 0; i < 20; i++) {
        (void)snprintf(names[i], sizeof(names[i]), "MIRROR_%02d", i);
        world_add_mirror(&world, names[i] + 3, names[i])->rate = 5;
    }
    world_start(&world);
    for (int i = 0; i < STEPS_PLAYED; i++) {
        uint64_t dice = test_random_below(&random, 10);
        if (dice < 3) {
            play_world(&world, &random);
        } else if (dice == 3) {
            ui_resize(ui, 1 + (int)test_random_below(&random, 220),
                      1 + (int)test_random_below(&random, 70));
        } else {
            play_keys(ui, world.model, &random);
        }
        assert_drawn_again(ui, again, world.model);
    }
    ui_destroy(ui);
    ui_destroy(again);
    world_destroy(&world);
}

static void any_frame_of_the_console_is_drawn_again(void **state)
{
    (void)state;
    play(false);
}

static void any_frame_of_the_wallboard_is_drawn_again(void **state)
{
    (void)state;
    play(true);
}

static void other_glyphs_keys_or_commands_are_told(void **state)
{
    static const char glyph[] = "glyph sev.crit \"##\" \"##\"\n";
    struct ui *ui = open_ui(false);
    struct ui *again = open_ui(false);
    struct strbuf text;
    struct theme theme;

    (void)state;
    strbuf_init(&text, alloc_heap());
    theme_init(&theme);
    text_copy(theme.name, sizeof(theme.name), "mine");
    assert_int_equal(theme_parse(&theme, "mine", glyph, sizeof(glyph) - 1, NULL), ST_OK);
    ui_set_theme(ui, &theme);
    save(ui, &text);
    assert_int_equal(ui_load(again, text.text, NULL), ST_OK);
    assert_string_equal(ui_saved_theme(again), "mine");
    assert_string_equal(ui_saved_keymap(again), "default");
    assert_non_null(ui_saved_gap(again));
    ui_set_theme(again, &theme);
    assert_null(ui_saved_gap(again));
    ui_open_check(ui);
    save(ui, &text);
    assert_int_equal(ui_load(again, text.text, NULL), ST_OK);
    assert_non_null(ui_saved_gap(again));
    ui_destroy(ui);
    ui_destroy(again);
    strbuf_destroy(&text);
}

static void what_is_no_saved_state_is_refused(void **state)
{
    static const char *const bad[] = {
        "",
        "[]",
        "{\"cols\":80",
        "{\"cols\":-1,\"rows\":24}",
        "{\"cols\":2000,\"rows\":2000}",
        "{\"cols\":80,\"rows\":0}",
        "{\"page\":\"weather\"}",
        "{\"selected\":{\"mirrors\":[\"APP\"]}}",
        "{\"selected\":{\"mirrors\":[\"APP\",\"A\",\"B\"]}}",
        "{\"marks\":[\"A\"]}",
        "{\"lists\":[]}",
        "{\"span\":\"1y\"}",
        "{\"scope\":{\"from\":\"weather\"}}",
        "{\"cursor\":99999999999}",
        "{\"scroll\":4294967296}",
    };
    static struct world world;
    struct ui *ui = open_ui(false);

    (void)state;
    world_init(&world, 2);
    world_start(&world);
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        struct err err = {0};
        if (ui_load(ui, bad[i], &err) != ST_INVALID) {
            fail_msg("taken: %s", bad[i]);
        }
        (void)ui_draw(ui, world.model);
    }
    assert_int_equal(ui_load(ui,
                             "{\"weather\":[{}],\"selected\":{\"moon\":1},\"typed\":\"ab\","
                             "\"cursor\":9,\"prompt\":\"command\"}",
                             NULL),
                     ST_OK);
    assert_int_equal(ui->state.prompt.cursor, 2);
    assert_int_equal(ui_load(ui, NULL, NULL), ST_OK);
    assert_int_equal(ui->state.focus, PANEL_MIRRORS);
    ui_destroy(ui);
    world_destroy(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_frame_of_the_console_is_drawn_again),
        cmocka_unit_test(any_frame_of_the_wallboard_is_drawn_again),
        cmocka_unit_test(other_glyphs_keys_or_commands_are_told),
        cmocka_unit_test(what_is_no_saved_state_is_refused),
    };

    return cmocka_run_group_tests_name("ui_saved", tests, NULL, NULL);
}
