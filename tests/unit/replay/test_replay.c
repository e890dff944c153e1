/*
 * test_replay.c - walking through a recording by requests, as keys make them.
 */
#include "farshore/replay/replay.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/views/view.h"

#include "support/cmocka_all.h"
#include "support/record/world.h"

#define SECONDS 150

/* A recording of the reference deployment with two notes, and somebody who walks through it. */
struct stage {
    struct world world;
    char path[WORLD_PATH_BYTES];
    struct ui *ui;
    struct replay *replay;
    char said[256];
    char marked[128];
    int64_t now_ns;
};

static void say(void *context, enum severity severity, const char *text)
{
    (void)severity;
    (void)snprintf(((struct stage *)context)->said, 256, "%s", text);
}

static void keep_mark(void *context, uint64_t seq, int64_t at_ns, const char *note)
{
    assert_true(seq > 0 && at_ns > 0);
    (void)snprintf(((struct stage *)context)->marked, 128, "%s", note);
}

static void begin(struct stage *stage, const char *at)
{
    struct ui_options ui = {.is_ascii = true};
    struct replay_open_options options = {
        .kind = UI_REPLAY_FILE, .at = at, .context = stage, .say = say, .mark = keep_mark};
    struct recorder_options recorder;
    struct err err = {.status = ST_OK};

    memset(stage, 0, sizeof(*stage));
    world_begin(&stage->world);
    recorder = world_options(&stage->world);
    world_open(&stage->world, &recorder);
    world_play(&stage->world, 60);
    world_note(&stage->world, "the needle in the hay");
    recorder_incident(stage->world.recorder, "fault", "kill rg1");
    world_play(&stage->world, SECONDS - 60);
    world_close(&stage->world, ST_OK);
    world_path(&stage->world, 0, stage->path);
    options.path = stage->path;
    assert_int_equal(ui_create(&ui, &stage->ui, &err), ST_OK);
    assert_int_equal(replay_open(&options, &stage->replay, &err), ST_OK);
    stage->now_ns = NS_PER_S;
}

static void end(struct stage *stage)
{
    replay_close(stage->replay);
    ui_destroy(stage->ui);
    world_end(&stage->world);
}

static void ask(struct stage *stage, struct ui_replay_request request)
{
    request.text = request.text == NULL ? "" : request.text;
    stage->said[0] = '\0';
    replay_request(stage->replay, &request);
    replay_show(stage->replay, stage->ui, NULL);
    (void)ui_draw(stage->ui, replay_model(stage->replay));
}

/* Let real time pass, as a loop would. */
static void run(struct stage *stage, int64_t ns)
{
    for (int64_t until_ns = stage->now_ns + ns; stage->now_ns < until_ns;
         stage->now_ns += 50 * NS_PER_MS) {
        (void)replay_advance(stage->replay, stage->now_ns);
    }
}

/* Seconds since the start. */
static int64_t second_of(const struct stage *stage)
{
    return (model_at_ns(replay_model(stage->replay)) - WORLD_BEGIN_NS) / NS_PER_S;
}

static void requests_move_the_place(void **state)
{
    static struct stage stage;

    (void)state;
    begin(&stage, NULL);
    assert_in_range(second_of(&stage), 0, 2);
    ask(&stage,
        (struct ui_replay_request){.action = UI_REPLAY_GO, .is_offset = true, .ns = NS_PER_MINUTE});
    assert_in_range(second_of(&stage), 59, 62);
    ask(&stage,
        (struct ui_replay_request){.action = UI_REPLAY_GO, .ns = WORLD_BEGIN_NS + 100 * NS_PER_S});
    assert_in_range(second_of(&stage), 99, 101);
    ask(&stage, (struct ui_replay_request){.action = UI_REPLAY_EVENT, .ns = 1});
    assert_true(stage.said[0] != '\0'); /* which event it is */
    ask(&stage,
        (struct ui_replay_request){.action = UI_REPLAY_GO, .is_offset = true, .ns = INT64_MAX});
    assert_in_range(second_of(&stage), SECONDS - 2, SECONDS + 1);
    ask(&stage, (struct ui_replay_request){.action = UI_REPLAY_EVENT, .ns = 1});
    assert_string_equal(stage.said, "this is the last event");
    ask(&stage,
        (struct ui_replay_request){.action = UI_REPLAY_GO, .is_offset = true, .ns = INT64_MIN});
    for (int i = 0; i < 500 && strcmp(stage.said, "this is the first event") != 0; i++) {
        ask(&stage, (struct ui_replay_request){.action = UI_REPLAY_EVENT, .ns = -1});
    }
    assert_string_equal(stage.said, "this is the first event");
    ask(&stage, (struct ui_replay_request){.action = UI_REPLAY_INCIDENT, .ns = 1});
    assert_string_equal(stage.said, "fault: kill rg1");
    ask(&stage, (struct ui_replay_request){.action = UI_REPLAY_INCIDENT, .ns = 1});
    assert_string_equal(stage.said, "no later verdict change, action, fault or mark");
    ask(&stage, (struct ui_replay_request){.action = UI_REPLAY_MARK, .text = "here"});
    assert_string_equal(stage.marked, "here");
    end(&stage);
}

static void time_runs_at_its_speed(void **state)
{
    static struct stage stage;

    (void)state;
    begin(&stage, "+10s");
    replay_show(stage.replay, stage.ui, NULL);
    while (replay_wait_ns(stage.replay) == 0) { /* the timeline is being read */
        (void)replay_advance(stage.replay, stage.now_ns);
    }
    assert_true(replay_wait_ns(stage.replay) < 0);
    ask(&stage, (struct ui_replay_request){.action = UI_REPLAY_PLAY});
    assert_true(replay_wait_ns(stage.replay) > 0);
    run(&stage, 20 * NS_PER_S);
    assert_in_range(second_of(&stage), 28, 31);
    ask(&stage, (struct ui_replay_request){.action = UI_REPLAY_SLOWER});
    run(&stage, 20 * NS_PER_S);
    assert_in_range(second_of(&stage), 38, 41);
    ask(&stage, (struct ui_replay_request){.action = UI_REPLAY_PLAY});
    run(&stage, 20 * NS_PER_S);
    assert_in_range(second_of(&stage), 38, 41);
    end(&stage);
}

static void what_is_idle_is_skipped(void **state)
{
    static struct stage stage;

    (void)state;
    begin(&stage, "+5s");
    ask(&stage, (struct ui_replay_request){.action = UI_REPLAY_FASTER});
    ask(&stage, (struct ui_replay_request){.action = UI_REPLAY_PLAY});
    run(&stage, NS_PER_S);
    assert_string_equal(stage.said, "skipped 00:50 without a verdict, action, fault or mark");
    assert_in_range(second_of(&stage), 54, 58);
    run(&stage, 50 * NS_PER_S); /* nothing comes after it: that is played to its end */
    assert_string_equal(stage.said, "the recording ends here");
    assert_true(replay_wait_ns(stage.replay) < 0);
    ask(&stage, (struct ui_replay_request){.action = UI_REPLAY_INCIDENT, .ns = -1});
    assert_string_equal(stage.said, "fault: kill rg1");
    assert_in_range(second_of(&stage), 59, 61);
    end(&stage);
}

static void what_was_found_can_be_gone_to(void **state)
{
    static struct stage stage;
    struct strbuf screen;

    (void)state;
    begin(&stage, "+100s");
    ask(&stage, (struct ui_replay_request){.action = UI_REPLAY_FIND, .text = "NEEDLE"});
    for (int i = 0; i < 1000 && replay_wait_ns(stage.replay) == 0; i++) {
        run(&stage, 50 * NS_PER_MS);
    }
    replay_show(stage.replay, stage.ui, NULL);
    (void)ui_draw(stage.ui, replay_model(stage.replay));
    strbuf_init(&screen, alloc_heap());
    ui_dump(stage.ui, &screen);
    assert_non_null(strstr(screen.text, "FOUND \"NEEDLE\""));
    assert_non_null(strstr(screen.text, "the needle in the hay"));
    strbuf_destroy(&screen);
    ask(&stage, (struct ui_replay_request){.action = UI_REPLAY_CLOSE});
    ask(&stage, (struct ui_replay_request){
                    .action = UI_REPLAY_DIFFER, .is_offset = true, .ns = -NS_PER_MINUTE});
    strbuf_init(&screen, alloc_heap());
    ui_dump(stage.ui, &screen);
    assert_non_null(strstr(screen.text, "WHAT CHANGED"));
    strbuf_destroy(&screen);
    end(&stage);
}

static void a_mark_of_a_finished_recording_stays_beside_it(void **state)
{
    static struct stage stage;
    struct replay_open_options options = {
        .kind = UI_REPLAY_FILE, .at = "start", .context = &stage, .say = say};

    (void)state;
    begin(&stage, "+10s");
    options.path = stage.path;
    for (int i = 0; i < 2; i++) {
        replay_close(stage.replay);
        assert_int_equal(replay_open(&options, &stage.replay, NULL), ST_OK);
        ask(&stage, (struct ui_replay_request){
                        .action = UI_REPLAY_GO, .is_offset = true, .ns = 30 * NS_PER_S});
        if (i == 0) {
            ask(&stage,
                (struct ui_replay_request){.action = UI_REPLAY_MARK, .text = "who was it?"});
            assert_non_null(strstr(stage.said, "Z: who was it?"));
        }
        ask(&stage, (struct ui_replay_request){
                        .action = UI_REPLAY_GO, .is_offset = true, .ns = 5 * NS_PER_S});
        ask(&stage, (struct ui_replay_request){.action = UI_REPLAY_INCIDENT, .ns = -1});
        assert_string_equal(stage.said, "mark: who was it?");
        assert_in_range(second_of(&stage), 29, 31);
        ask(&stage, (struct ui_replay_request){.action = UI_REPLAY_INCIDENT, .ns = 1});
        assert_string_equal(stage.said, "fault: kill rg1");
    }
    end(&stage);
}

static void a_step_leads_over_midnight(void **state)
{
    static struct stage stage;
    struct replay_open_options options = {
        .kind = UI_REPLAY_FILE, .at = "+10s", .context = &stage, .say = say};
    struct recorder_options recorder;
    struct ui_options ui = {.is_ascii = true};

    (void)state;
    memset(&stage, 0, sizeof(stage));
    stage.now_ns = NS_PER_S;
    assert_int_equal(ui_create(&ui, &stage.ui, NULL), ST_OK);
    world_begin(&stage.world);
    recorder = world_options(&stage.world);
    world_open(&stage.world, &recorder);
    world_play(&stage.world, 60);
    recorder_incident(stage.world.recorder, "fault", "kill rg1");
    world_play(&stage.world, 30);
    recorder_rotate(stage.world.recorder);
    world_play(&stage.world, 60);
    world_close(&stage.world, ST_OK);
    assert_int_equal(world_recordings(&stage.world), 2);
    world_path(&stage.world, 1, stage.path);
    options.path = stage.path;
    assert_int_equal(replay_open(&options, &stage.replay, NULL), ST_OK);
    assert_in_range(second_of(&stage), 99, 101);
    ask(&stage, (struct ui_replay_request){
                    .action = UI_REPLAY_GO, .is_offset = true, .ns = -30 * NS_PER_S});
    assert_in_range(second_of(&stage), 69, 71);
    ask(&stage,
        (struct ui_replay_request){.action = UI_REPLAY_GO, .is_offset = true, .ns = NS_PER_MINUTE});
    assert_in_range(second_of(&stage), 129, 131);
    ask(&stage, (struct ui_replay_request){.action = UI_REPLAY_INCIDENT, .ns = -1});
    assert_string_equal(stage.said, "fault: kill rg1");
    ask(&stage, (struct ui_replay_request){.action = UI_REPLAY_PLAY});
    run(&stage, 60 * NS_PER_S);
    assert_in_range(second_of(&stage), 115, 121);
    end(&stage);
}

/* The first line of the screen. */
static const char *top_line(struct stage *stage)
{
    static char line[256];
    struct strbuf text;

    replay_show(stage->replay, stage->ui, NULL);
    (void)ui_draw(stage->ui, replay_model(stage->replay));
    strbuf_init(&text, alloc_heap());
    ui_dump(stage->ui, &text);
    (void)snprintf(line, sizeof(line), "%.*s", (int)strcspn(text.text, "\n"), text.text);
    strbuf_destroy(&text);
    return line;
}

/* Some seconds that reached the file. */
static void record(struct stage *stage, int seconds)
{
    world_play(&stage->world, seconds);
    recorder_sync(stage->world.recorder);
    world_await_synced(&stage->world);
}

static void a_file_that_does_not_grow_is_not_live(void **state)
{
    static struct stage stage;
    struct ui_options ui = {.is_ascii = true};
    struct replay_open_options options = {
        .kind = UI_REPLAY_FILE, .is_followed = true, .context = &stage, .say = say};
    struct recorder_options recorder;

    (void)state;
    memset(&stage, 0, sizeof(stage));
    world_begin(&stage.world);
    recorder = world_options(&stage.world);
    world_open(&stage.world, &recorder);
    record(&stage, 5);
    world_path(&stage.world, 0, stage.path);
    options.path = stage.path;
    assert_int_equal(ui_create(&ui, &stage.ui, NULL), ST_OK);
    ui_resize(stage.ui, 160, 36);
    assert_int_equal(replay_open(&options, &stage.replay, NULL), ST_OK);
    stage.now_ns = NS_PER_S;
    run(&stage, NS_PER_S);
    record(&stage, 5);
    assert_true(replay_advance(stage.replay, stage.now_ns));
    assert_non_null(strstr(top_line(&stage), "FOLLOWING"));
    assert_true(replay_wait_ns(stage.replay) <= 250 * NS_PER_MS);
    run(&stage, 21 * NS_PER_S); /* a recorder that hangs still has its file */
    assert_non_null(strstr(top_line(&stage), "no new events for 20s "));
    world_close(&stage.world, ST_OK);
    run(&stage, NS_PER_S); /* its last lines */
    run(&stage, 4 * NS_PER_MINUTE + NS_PER_S);
    assert_non_null(strstr(top_line(&stage), "no new events for 4m; the recorder has exited"));
    assert_null(strstr(top_line(&stage), "FOLLOWING"));
    assert_true(replay_wait_ns(stage.replay) >= NS_PER_S);
    end(&stage);
}

static uint64_t another_digest(void *context)
{
    (void)context;
    return 42;
}

/* Of a recording whose states this program does not understand in full. */
static const char *top_line_of(struct stage *stage, const char *version)
{
    struct ui_options ui = {.is_ascii = true};
    struct replay_open_options options = {.kind = UI_REPLAY_FILE, .context = stage, .say = say};
    struct recorder_options recorder;

    memset(stage, 0, sizeof(*stage));
    world_begin(&stage->world);
    recorder = world_options(&stage->world);
    recorder.head.version = version;
    recorder.source.digest = another_digest;
    world_open(&stage->world, &recorder);
    world_play(&stage->world, 5);
    world_close(&stage->world, ST_OK);
    world_path(&stage->world, 0, stage->path);
    options.path = stage->path;
    assert_int_equal(ui_create(&ui, &stage->ui, NULL), ST_OK);
    ui_resize(stage->ui, 160, 36);
    assert_int_equal(replay_open(&options, &stage->replay, NULL), ST_OK);
    return top_line(stage);
}

static void another_build_is_not_called_another_version(void **state)
{
    static struct stage stage;

    (void)state;
    assert_non_null(strstr(top_line_of(&stage, "0.0.7"), "by another version"));
    end(&stage);
    assert_non_null(strstr(top_line_of(&stage, FARSHORE_VERSION), "by another build"));
    end(&stage);
}

static void a_time_that_is_none_opens_nothing(void **state)
{
    static struct stage stage;
    struct replay_open_options options = {.at = "noon"};
    struct err err = {.status = ST_OK};
    struct replay *replay;

    (void)state;
    begin(&stage, "-10s");
    assert_in_range(second_of(&stage), SECONDS - 12, SECONDS - 8);
    options.path = stage.path;
    assert_int_equal(replay_open(&options, &replay, &err), ST_INVALID);
    assert_null(replay);
    assert_non_null(strstr(err.text, "expected 03:12"));
    end(&stage);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(requests_move_the_place),
        cmocka_unit_test(time_runs_at_its_speed),
        cmocka_unit_test(what_is_idle_is_skipped),
        cmocka_unit_test(what_was_found_can_be_gone_to),
        cmocka_unit_test(a_mark_of_a_finished_recording_stays_beside_it),
        cmocka_unit_test(a_step_leads_over_midnight),
        cmocka_unit_test(a_file_that_does_not_grow_is_not_live),
        cmocka_unit_test(another_build_is_not_called_another_version),
        cmocka_unit_test(a_time_that_is_none_opens_nothing),
    };

    return cmocka_run_group_tests_name("app_past", tests, NULL, NULL);
}
