/*
 * test_intended_effects.c - the log page, `]`, the bell and the count of incidents agree on what a run has intended.
 *
 * tutorial-observer.frec is the tutorial's incident on real servers, as the observer saw another process's runs. Like
 * the snapshots of released versions, its own say nothing about effects.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/alloc.h"
#include "farshore/core/formats/incident.h"
#include "farshore/core/health/witness.h"
#include "farshore/record/player.h"
#include "farshore/record/recorder.h"
#include "farshore/replay/replay.h"
#include "farshore/report/review.h"
#include "support/core/names_world.h"

#define TUTORIAL FS_FIXTURES "/recordings/tutorial-observer.frec"
#define SWITCHOVERS FS_FIXTURES "/recordings/switchovers-observer.frec" /* there and back */
#define RELEASED FS_FIXTURES "/0.1.0/failover.frec"

static const char id[] = "20261123T031244Z-switchover-9f3a";
static struct strbuf text;
static struct recorder *recorder;
static char folder[64], path[96];
static uint64_t transitions;

static size_t count_in_text(const char *part)
{
    size_t count = 0;
    for (const char *at = text.text; (at = strstr(at, part)) != NULL; at++) {
        count++;
    }
    return count;
}

static void say(void *context, enum severity severity, const char *message)
{
    (void)context;
    (void)severity;
    strbuf_printf(&text, "%s\n", message);
}

/* The greeting, and the message of each press of `]` or `[`. Returns the number of stops. */
static size_t step_through(const char *file, bool is_back)
{
    const struct replay_open_options options = {
        .path = file, .kind = UI_REPLAY_FILE, .at = is_back ? "-1ms" : NULL, .say = say};
    const struct ui_replay_request press = {
        .action = UI_REPLAY_INCIDENT, .ns = is_back ? -1 : 1, .text = ""};
    struct replay *replay = NULL;
    strbuf_reset(&text);
    assert_int_equal(replay_open(&options, &replay, NULL), ST_OK);
    replay_greet(replay, false);
    for (int i = 0; i < 100 && count_in_text("verdict change, action") == 0; i++) {
        replay_request(replay, &press);
    }
    replay_close(replay);
    return count_in_text("\n") - 2;
}

/* Play a file into a review, and into a console. Returns how often its bell rang. */
static int play(const char *file, struct review *review)
{
    struct player *player = NULL;
    struct ui *ui = NULL;
    const struct event *event = NULL;
    int rings = 0;
    assert_int_equal(ui_create(&(struct ui_options){0}, &ui, NULL), ST_OK);
    assert_int_equal(player_open(file, &player, NULL), ST_OK);
    assert_int_equal(review_begin(review, player_model(player)), ST_OK);
    while (player_next(player, &event, NULL) == ST_OK) {
        review_take(review, player_model(player), event);
        rings += event->type == EVT_TICK && ui_ring_on_change(ui, player_model(player)) ? 1 : 0;
    }
    review_end(review, player_model(player));
    player_close(player);
    ui_destroy(ui);
    return rings;
}

/* The log page at so many seconds into a file, after these keys. */
static void show_log(const char *file, int64_t seconds, int rows, const char *keys)
{
    struct player *player = NULL;
    struct ui *ui = NULL;
    assert_int_equal(ui_create(&(struct ui_options){.is_ascii = true}, &ui, NULL), ST_OK);
    assert_int_equal(player_open(file, &player, NULL), ST_OK);
    assert_int_equal(player_seek(player, player_first(player).mono_ns + seconds * NS_PER_S, NULL),
                     ST_OK);
    ui_resize(ui, 160, rows);
    (void)ui_draw(ui, player_model(player));
    ui_input_bytes(ui, player_model(player), keys, strlen(keys));
    (void)ui_draw(ui, player_model(player));
    strbuf_reset(&text);
    ui_dump(ui, &text);
    ui_destroy(ui);
    player_close(player);
}

/* ---- real recordings ---- */

static void the_log_page_has_a_failover_in_three_rows_until_it_is_unfolded(void **state)
{
    (void)state;
    show_log(TUTORIAL, 78, 60, "L");
    assert_int_equal(count_in_text("of its steps and their intended effects  [u] unfold"), 1);
    assert_int_equal(count_in_text("region rg1 SUSPECT -> DOWN"), 1);
    assert_int_equal(count_in_text("is done") + count_in_text("DNS api") +
                         count_in_text("is unprotected") +
                         count_in_text("jobs.farshore-probe: no responders"),
                     0);
    show_log(TUTORIAL, 78, 60, "Lu");
    assert_int_equal(count_in_text("run   region rg2 DEGRADED -> OK"), 1);
    assert_int_equal(count_in_text("[u] unfold"), 0);
    show_log(TUTORIAL, 78, 60, "L/erase\r");
    assert_int_equal(count_in_text("step erase."), 5);
}

static void a_switchover_moves_the_streams_before_dns_without_an_alarm(void **state)
{
    (void)state;
    show_log(SWITCHOVERS, 600, 40, "L");
    assert_int_equal(count_in_text("[u] unfold"), 2);
    assert_int_equal(
        count_in_text("DNS ") + count_in_text("shows the fence") + count_in_text("CRIT"), 0);
    assert_int_equal(step_through(SWITCHOVERS, false), 4);
    assert_int_equal(count_in_text("has no incident"), 1);
}

static void lines_from_an_older_snapshot_fold_too(void **state)
{
    (void)state;
    show_log(TUTORIAL, 600, 40, "L");
    assert_int_equal(count_in_text("is done") + count_in_text("is electing") +
                         count_in_text("_MIRROR is gone"),
                     0);
    assert_int_equal(count_in_text("quorum would not survive the loss of rg1"), 1);
    show_log(RELEASED, 600, 150, "L");
    assert_true(count_in_text("[u] unfold") > 0);
    assert_int_equal(count_in_text("step promote."), 0);
}

static void the_replay_steps_over_brief_and_intended_blips(void **state)
{
    (void)state;
    size_t stops = step_through(TUTORIAL, false);
    assert_int_equal(count_in_text("rg2 OK -> DEGRADED"), 0);
    assert_int_equal(count_in_text("rg1 SUSPECT -> DOWN"), 1);
    assert_int_equal(count_in_text("has 1 incident."), 1);
    assert_int_equal(step_through(TUTORIAL, true), stops);
    assert_int_equal(count_in_text("rg2 OK -> DEGRADED"), 0);
}

static void a_review_keeps_the_blips_and_marks_them(void **state)
{
    struct review review;
    size_t blips = 0, intended = 0;
    (void)state;
    (void)play(TUTORIAL, &review);
    const struct review_incident *incident = &review.incidents[0];
    for (size_t i = 0; i < incident->change_tally.count; i++) {
        const struct review_change *change = &incident->changes[i];
        blips += strcmp(change->region, "rg2") == 0 && change->after == VERDICT_DEGRADED ? 1 : 0;
        intended += change->blip == BLIP_INTENDED ? 1 : 0;
    }
    assert_int_equal(blips, 5);
    assert_int_equal(intended, 4);
    assert_int_equal(incident->blip, BLIP_NONE);
    review_destroy(&review);
}

/* ---- a pause of writes, long after an outage ---- */

static void record(void *context, const struct event *event)
{
    const struct event_sink sink = recorder_sink(recorder);
    struct incident incident;
    (void)context;
    sink.put(sink.context, event);
    if (incident_of(event, &incident)) {
        recorder_incident(recorder, incident.kind, incident.text);
    }
}

static void probe(unsigned seconds, enum write_result result)
{
    struct transition_view change;
    for (unsigned i = 0; i < seconds; i++) {
        world_post(&world,
                   &(struct event){.type = EVT_WRITE,
                                   .u.write = {.via = "rg1",
                                               .subject = "orders.farshore-probe",
                                               .result = result,
                                               .stream = result == WRITE_TAKEN ? "ORDERS" : NULL}});
        world_post(&world,
                   &(struct event){.type = EVT_LOCK, .u.lock = {.state = LOCK_OTHERS, .run = id}});
        pass(1);
        while (view_transition(world.model, transitions, &change)) {
            transitions++;
            world_post(&world, &(struct event){.type = EVT_VERDICT,
                                               .u.verdict = {.region = change.region,
                                                             .before = change.before,
                                                             .after = change.after}});
        }
    }
}

static void report_run(enum act_state state, const char *step)
{
    world_post(&world, &(struct event){.type = EVT_RUN,
                                       .u.run = {.run = id,
                                                 .verb = "switchover",
                                                 .from = "rg1",
                                                 .to = "rg2",
                                                 .state = state,
                                                 .steps = 1}});
    world_post(&world,
               &(struct event){.type = EVT_STEP,
                               .u.step = {.run = id, .id = step, .state = ACT_STEP_RUNNING}});
}

/* A server is away for 20 s. Minutes later, ORDERS refuses writes during this step. */
static void record_pause(const char *step, unsigned seconds)
{
    const struct recorder_options options = {.file = path, .head = {.mode = "live"}};
    assert_int_equal(recorder_open(&options, &recorder, NULL), ST_OK);
    world_end(&world);
    world_begin(&world, 7);
    world.leader = 6;
    world.also = (struct event_sink){.put = record};
    transitions = 0;
    probe(10, WRITE_TAKEN);
    world.is_alive[5] = false;
    probe(20, WRITE_TAKEN);
    world.is_alive[5] = true;
    probe(60, WRITE_TAKEN);
    report_run(ACT_RUNNING, step);
    probe(seconds, WRITE_NO_RESPONDERS);
    probe(2, WRITE_TAKEN);
    report_run(ACT_DONE, step);
    probe(5, WRITE_TAKEN);
    assert_int_equal(recorder_close(recorder, NULL), ST_OK);
}

static void expect_pause(bool is_intended)
{
    struct review review;
    assert_int_equal(play(path, &review), is_intended ? 2 : 5); /* also for NO WRITES */
    assert_int_equal(review.incident_tally.count, 2);
    assert_int_equal(review.incidents[1].blip == BLIP_INTENDED, is_intended);
    assert_int_equal(review_count_incidents(&review), is_intended ? 1 : 2);
    size_t folded = 0;
    for (size_t i = 0; i < review.incidents[1].line_tally.count; i++) {
        folded += review.incidents[1].lines[i].is_intended ? 1 : 0;
    }
    assert_int_equal(folded, is_intended ? 4 : 0);
    review_destroy(&review);
    assert_int_equal(step_through(path, false), is_intended ? 4 : 6);
    assert_int_equal(count_in_text(is_intended ? "has 1 incident." : "has 2 incidents."), 1);
    assert_int_equal(count_in_text("incident 2 of 2, verdict"), is_intended ? 0 : 2);
}

static void an_intended_pause_is_no_second_incident(void **state)
{
    (void)state;
    record_pause("fence.ORDERS", 9);
    expect_pause(true);
}

static void a_pause_that_lasts_too_long_is_a_second_incident(void **state)
{
    (void)state;
    record_pause("fence.ORDERS", 16);
    expect_pause(false);
}

static void a_pause_of_another_stream_is_a_second_incident(void **state)
{
    (void)state;
    record_pause("fence.EVENTS", 16);
    expect_pause(false);
}

static void a_brief_pause_is_exported_but_neither_rings_nor_counts(void **state)
{
    struct review review;
    (void)state;
    record_pause("fence.EVENTS", 6);
    assert_int_equal(play(path, &review), 2);
    assert_int_equal(review.incident_tally.count, 2);
    assert_int_equal(review.incidents[1].blip, BLIP_BRIEF);
    assert_int_equal(review_count_incidents(&review), 1);
    review_destroy(&review);
    assert_int_equal(step_through(path, false), 4);
    assert_int_equal(count_in_text("has 1 incident."), 1);
}

static int begin(void **state)
{
    strbuf_init(&text, alloc_heap());
    (void)snprintf(folder, sizeof(folder), "/tmp/farshore-effects-XXXXXX");
    assert_non_null(mkdtemp(folder));
    (void)snprintf(path, sizeof(path), "%s/pause.frec", folder);
    return names_begin(state);
}

static int end(void **state)
{
    strbuf_destroy(&text);
    (void)unlink(path);
    (void)rmdir(folder);
    return names_end(state);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_log_page_has_a_failover_in_three_rows_until_it_is_unfolded),
        TEST(a_switchover_moves_the_streams_before_dns_without_an_alarm),
        TEST(lines_from_an_older_snapshot_fold_too),
        TEST(the_replay_steps_over_brief_and_intended_blips),
        TEST(a_review_keeps_the_blips_and_marks_them),
        TEST(a_brief_pause_is_exported_but_neither_rings_nor_counts),
        TEST(an_intended_pause_is_no_second_incident),
        TEST(a_pause_that_lasts_too_long_is_a_second_incident),
        TEST(a_pause_of_another_stream_is_a_second_incident),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
