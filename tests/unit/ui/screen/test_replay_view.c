/*
 * test_replay_view.c - keys, prompts and `:` words over another time than now: what the app is asked for.
 */
#include "farshore/ui/replay_view.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/ui/ui.h"

#include "support/cmocka_all.h"
#include "support/ui/world.h"
#include "ui/screen/ui_impl.h"

#define REQUESTS 16

struct asked {
    struct ui_replay_request request;
    char text[64];
};

/* A console with a world behind it, and what it asked of the app. */
struct stage {
    struct world world;
    struct ui *ui;
    struct asked asked[REQUESTS];
    size_t count;
    char note[64]; /* of a mark in the present */
    bool has_quit;
    struct world *then; /* shown in the past; ends with it */
};

static void on_replay(void *context, const struct ui_replay_request *request)
{
    struct stage *stage = context;
    struct asked *asked;

    assert_in_range(stage->count, 0, REQUESTS - 1);
    asked = &stage->asked[stage->count++];
    asked->request = *request;
    (void)snprintf(asked->text, sizeof(asked->text), "%s", request->text);
    if (stage->then != NULL && request->action == UI_REPLAY_END) {
        ui_set_replay(stage->ui, NULL);
        world_destroy(stage->then);
        stage->then = NULL;
    }
}

static void on_mark(void *context, const char *note)
{
    struct stage *stage = context;

    (void)snprintf(stage->note, sizeof(stage->note), "%s", note);
}

static void on_quit(void *context)
{
    ((struct stage *)context)->has_quit = true;
}

static void stage_begin(struct stage *stage)
{
    struct ui_options options = {
        .is_ascii = true,
        .requests = {.context = stage, .replay = on_replay, .mark = on_mark, .quit = on_quit},
    };

    memset(stage, 0, sizeof(*stage));
    world_init(&stage->world, 3);
    world_start(&stage->world);
    world_run(&stage->world, 30);
    assert_int_equal(ui_create(&options, &stage->ui, NULL), ST_OK);
    ui_resize(stage->ui, 120, 36);
    (void)ui_draw(stage->ui, stage->world.model);
}

static void stage_end(struct stage *stage)
{
    ui_destroy(stage->ui);
    world_destroy(&stage->world);
}

static void go_replay(struct stage *stage, enum ui_replay_kind kind)
{
    int64_t now = model_at_ns(stage->world.model);
    struct ui_replay replay = {
        .kind = kind,
        .file = "INC-1042.frec",
        .speed_pct = 100,
        .position_ns = 10 * NS_PER_S,
        .length_ns = 60 * NS_PER_S,
        .first_at_ns = now - 10 * NS_PER_S,
        .last_at_ns = now + 50 * NS_PER_S,
    };

    ui_set_replay(stage->ui, &replay);
}

static void press(struct stage *stage, const char *keys)
{
    stage->count = 0;
    ui_input_bytes(stage->ui, stage->world.model, keys, strlen(keys));
    (void)ui_draw(stage->ui, stage->world.model);
}

static void expect_asked(const struct stage *stage, size_t index, enum ui_replay_action action,
                         int64_t ns)
{
    assert_true(index < stage->count);
    assert_int_equal(stage->asked[index].request.action, action);
    assert_true(stage->asked[index].request.ns == ns);
}

static void keys_walk_through_a_recording(void **state)
{
    static const struct {
        const char *key;
        enum ui_replay_action action;
        int64_t ns;
    } cases[] = {
        {" ", UI_REPLAY_PLAY, 0},
        {"p", UI_REPLAY_PLAY, 0},
        {",", UI_REPLAY_EVENT, -1},
        {".", UI_REPLAY_EVENT, 1},
        {"<", UI_REPLAY_GO, -NS_PER_S},
        {">", UI_REPLAY_GO, NS_PER_S},
        {"\x1B[D", UI_REPLAY_GO, -NS_PER_S},
        {"{", UI_REPLAY_GO, -NS_PER_MINUTE},
        {"}", UI_REPLAY_GO, NS_PER_MINUTE},
        {"[", UI_REPLAY_INCIDENT, -1},
        {"]", UI_REPLAY_INCIDENT, 1},
        {"-", UI_REPLAY_SLOWER, 0},
        {"+", UI_REPLAY_FASTER, 0},
        {"o", UI_REPLAY_OPERATOR, 0},
    };
    static struct stage stage;

    (void)state;
    stage_begin(&stage);
    go_replay(&stage, UI_REPLAY_FILE);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        press(&stage, cases[i].key);
        assert_int_equal(stage.count, 1);
        expect_asked(&stage, 0, cases[i].action, cases[i].ns);
        assert_true(stage.asked[0].request.is_offset == (cases[i].action == UI_REPLAY_GO));
    }
    /* Also while a page is open. */
    press(&stage, "e,");
    expect_asked(&stage, 0, UI_REPLAY_EVENT, -1);
    press(&stage, "q");
    assert_int_equal(stage.ui->state.page, PAGE_MAIN);
    assert_false(stage.has_quit);
    press(&stage, "q");
    assert_true(stage.has_quit);
    stage_end(&stage);
}

static void live_looks_back_and_returns(void **state)
{
    static struct stage stage;

    (void)state;
    stage_begin(&stage);
    press(&stage, " ");
    assert_int_equal(stage.count, 1);
    expect_asked(&stage, 0, UI_REPLAY_BEGIN, 0);
    press(&stage, "g-5m\r");
    assert_int_equal(stage.count, 2);
    expect_asked(&stage, 0, UI_REPLAY_BEGIN, 0);
    expect_asked(&stage, 1, UI_REPLAY_GO, -5 * NS_PER_MINUTE);

    go_replay(&stage, UI_REPLAY_LOOK_BACK);
    press(&stage, " ");
    expect_asked(&stage, 0, UI_REPLAY_END, 0);
    press(&stage, "e ");
    expect_asked(&stage, 0, UI_REPLAY_END, 0); /* from any page */
    press(&stage, "q");
    assert_int_equal(stage.count, 0); /* closes the page */
    press(&stage, "q");
    assert_int_equal(stage.count, 1);
    expect_asked(&stage, 0, UI_REPLAY_END, 0); /* and not the console */
    assert_false(stage.has_quit);
    press(&stage, "\x1B");
    ui_input_timeout(stage.ui, stage.world.model);
    expect_asked(&stage, 0, UI_REPLAY_END, 0);
    ui_set_replay(stage.ui, NULL);
    press(&stage, "q");
    assert_true(stage.has_quit);
    stage_end(&stage);
}

static void danger_keys_say_why_nothing_happens(void **state)
{
    static const char keys[] = "AFUPXWD";
    static struct stage stage;

    (void)state;
    stage_begin(&stage);
    for (size_t i = 0; keys[i] != '\0'; i++) {
        char key[2] = {keys[i], '\0'};
        go_replay(&stage, UI_REPLAY_LOOK_BACK);
        press(&stage, key);
        assert_int_equal(stage.count, 0);
        assert_non_null(strstr(stage.ui->state.flash, "SPACE returns to live"));
        go_replay(&stage, UI_REPLAY_FILE);
        press(&stage, key);
        assert_int_equal(stage.count, 0);
        assert_non_null(strstr(stage.ui->state.flash, "this is a replay"));
    }
    press(&stage, ":promote\r");
    assert_non_null(strstr(stage.ui->state.flash, "promote is off"));
    stage_end(&stage);
}

static void a_wrong_time_stays_to_be_mended(void **state)
{
    static struct stage stage;

    (void)state;
    stage_begin(&stage);
    go_replay(&stage, UI_REPLAY_FILE);
    press(&stage, "g5 minutes ago\r");
    assert_int_equal(stage.count, 0);
    assert_int_equal(stage.ui->state.prompt.kind, PROMPT_GO_TO);
    assert_string_equal(stage.ui->state.prompt.text, "5 minutes ago");
    assert_non_null(strstr(stage.ui->state.flash, "expected 03:12, "));
    press(&stage, "\x15");
    assert_string_equal(stage.ui->state.flash, "");
    press(&stage, "2001-01-01 00:00\r");
    assert_non_null(strstr(stage.ui->state.flash, "the recording covers "));
    press(&stage, "\x15"
                  "+90s\r");
    assert_int_equal(stage.count, 1);
    expect_asked(&stage, 0, UI_REPLAY_GO, 90 * NS_PER_S);
    assert_int_equal(stage.ui->state.prompt.kind, PROMPT_NONE);
    stage_end(&stage);
}

static void texts_reach_the_app(void **state)
{
    static const struct {
        const char *keys;
        enum ui_replay_action action;
        const char *text;
    } cases[] = {
        {"mrg1 gone, phone rings\r", UI_REPLAY_MARK, "rg1 gone, phone rings"},
        {"m\r", UI_REPLAY_MARK, ""},
        {"/fence\r", UI_REPLAY_FIND, "fence"},
        {":mark it was me\r", UI_REPLAY_MARK, "it was me"},
        {":find verdict\r", UI_REPLAY_FIND, "verdict"},
    };
    static struct stage stage;

    (void)state;
    stage_begin(&stage);
    go_replay(&stage, UI_REPLAY_FILE);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        press(&stage, cases[i].keys);
        assert_int_equal(stage.count, 1);
        expect_asked(&stage, 0, cases[i].action, 0);
        assert_string_equal(stage.asked[0].text, cases[i].text);
    }
    press(&stage, "=-1m\r");
    expect_asked(&stage, 0, UI_REPLAY_DIFFER, -NS_PER_MINUTE);
    assert_true(stage.asked[0].request.is_offset);
    ui_set_replay(stage.ui, NULL);
    press(&stage, "mlive\r");
    assert_int_equal(stage.count, 0); /* a mark is no reason to leave the present */
    assert_string_equal(stage.note, "live");
    stage_end(&stage);
}

static void the_window_title_tells_too(void **state)
{
    static struct stage stage;
    struct ui_replay replay;

    (void)state;
    stage_begin(&stage);
    go_replay(&stage, UI_REPLAY_FILE);
    (void)ui_draw(stage.ui, stage.world.model);
    assert_string_equal(stage.ui->title, "REPLAY OK farshore prod/payments");
    replay = stage.ui->replay;
    replay.kind = UI_REPLAY_LOOK_BACK;
    replay.live = stage.world.model;
    ui_set_replay(stage.ui, &replay);
    (void)ui_draw(stage.ui, stage.world.model);
    assert_string_equal(stage.ui->title, "PAST, now OK farshore prod/payments");
    stage_end(&stage);
}

static void without_a_recording_there_is_no_other_time(void **state)
{
    static struct stage stage;

    (void)state;
    stage_begin(&stage);
    stage.ui->requests.replay = NULL;
    press(&stage, " ");
    assert_non_null(strstr(stage.ui->state.flash, "this console is not recording"));
    stage_end(&stage);
}

static void keys_behind_a_line_that_ends_the_replay_meet_the_present(void **state)
{
    static struct stage stage;
    static struct world then;
    struct ui_replay replay = {.kind = UI_REPLAY_LOOK_BACK, .length_ns = NS_PER_S};

    (void)state;
    stage_begin(&stage);
    world_init(&then, 3);
    world_start(&then);
    stage.then = &then;
    replay.model = then.model;
    replay.live = stage.world.model;
    ui_set_replay(stage.ui, &replay);
    ui_input_bytes(stage.ui, then.model, ":look-back\rjj", 13); /* typed ahead */
    assert_int_equal(stage.count, 1);
    assert_null(stage.then);
    assert_null(stage.ui->model);
    stage_end(&stage);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keys_walk_through_a_recording),
        cmocka_unit_test(live_looks_back_and_returns),
        cmocka_unit_test(danger_keys_say_why_nothing_happens),
        cmocka_unit_test(a_wrong_time_stays_to_be_mended),
        cmocka_unit_test(texts_reach_the_app),
        cmocka_unit_test(the_window_title_tells_too),
        cmocka_unit_test(without_a_recording_there_is_no_other_time),
        cmocka_unit_test(keys_behind_a_line_that_ends_the_replay_meet_the_present),
    };

    return cmocka_run_group_tests_name("ui_past", tests, NULL, NULL);
}
