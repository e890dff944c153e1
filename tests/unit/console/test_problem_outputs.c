/*
 * test_problem_outputs.c - every kind of problem reaches every output, and the manual lists it.
 *
 * The linker replaces the search, so each kind can be raised in the same healthy world. What a kind
 * finds is for its own test.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/problems/search.h"
#include "farshore/core/advice/advice.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/events/snapshot.h"
#include "farshore/core/formats/incident.h"
#include "farshore/core/problems/harms.h"
#include "farshore/record/recorder.h"
#include "farshore/replay/replay.h"
#include "farshore/report/export.h"
#include "farshore/report/status.h"
#include "farshore/ui/ui.h"
#include "farshore/webhooks/tracker.h"
#include "support/ui/world.h"
#include "ui/widgets/screen.h"

#define TEXT "the trouble"
#define BRIEF "TROUBLE"
#define CLEAR_S 20

static struct world world;
static struct strbuf text;
static struct problem_list list;

static struct {
    const struct problem_kind *kind; /* NULL none */
    enum severity severity;
    uint32_t harms;
    int64_t after_mono_ns;             /* so that a replay finds nothing before it */
    const struct problem_kind *effect; /* a second, critical problem; NULL none */
    const char *advice;                /* as its effect and its remedy */
} raised;

void __wrap_problems_search(const struct model *model, bool is_instant_only,
                            struct problem_list *out);
void __wrap_problems_search(const struct model *model, bool is_instant_only,
                            struct problem_list *out)
{
    struct problem_search search = {.model = model, .list = out, .kind = raised.kind};
    out->shown = out->count = 0;
    out->in_doubt = 0;
    if (raised.kind == NULL || model_mono_ns(model) < raised.after_mono_ns ||
        (is_instant_only && !raised.kind->is_instant)) {
        return;
    }
    struct problem *problem = problem_add(&search, raised.severity, "SHOP");
    problem->harms = raised.harms;
    PROBLEM_PRINT(problem->text, TEXT);
    PROBLEM_PRINT(problem->brief, BRIEF);
    PROBLEM_PRINT(problem->hurts, "%s", raised.advice);
    PROBLEM_PRINT(problem->remedy, "%s", raised.advice);
    if (raised.effect != NULL) {
        problem->is_outage = true;
        PROBLEM_PRINT(problem->region, "rg2");
        search.kind = raised.effect;
        (void)problem_add(&search, SEV_CRIT, NULL);
    }
}

static void begin(const char *accepted)
{
    raised.kind = raised.effect = NULL;
    raised.after_mono_ns = 0;
    raised.advice = "";
    world_init(&world, 3);
    world_start(&world);
    world_put(&world, (struct event){.type = EVT_SETTINGS,
                                     .u.settings = {.interval_ns = NS_PER_S,
                                                    .hold_ns = 60 * NS_PER_S,
                                                    .clear_ns = CLEAR_S * NS_PER_S,
                                                    .lag_warn_ns = NS_PER_MINUTE,
                                                    .accept_problems = accepted}});
    world_run(&world, 10);
}

/* Until it has lasted, and would ring. */
static void raise_problem(const struct problem_kind *kind, enum severity severity, uint32_t harms)
{
    raised.kind = kind;
    raised.severity = severity;
    raised.harms = harms;
    world_run(&world, 4 + (kind != NULL ? (int)(kind->lasting_ns / NS_PER_S) : 0));
    view_problems(world.model, &list);
}

static void expect_text(const char *output, const char *wanted)
{
    if (strstr(text.text, wanted) == NULL) {
        fail_msg("%s: %s lacks \"%s\":\n%s", raised.kind->id, output, wanted, text.text);
    }
}

static void draw(bool is_wall)
{
    struct ui *ui = NULL;
    assert_int_equal(
        ui_create(&(struct ui_options){.is_ascii = true, .is_wall = is_wall}, &ui, NULL), ST_OK);
    ui_resize(ui, 120, is_wall ? 20 : 4);
    (void)ui_draw(ui, world.model);
    strbuf_reset(&text);
    ui_dump(ui, &text);
    ui_destroy(ui);
}

static int count_rings(struct ui *ui)
{
    int rings = 0;
    for (int i = 0; i < 5; i++) {
        rings += ui_ring_on_change(ui, world.model) ? 1 : 0;
        world_run(&world, 1);
    }
    return rings;
}

static void expect_screens(const struct problem_kind *kind)
{
    /* These have clauses of their own, which the golden screens show. */
    bool has_clause = kind == &problem_region || kind == &problem_old_region ||
                      kind == &problem_quorum || kind == &problem_survival;
    char title[96];
    struct next_view step;
    if (!has_clause) {
        draw(false);
        expect_text("the headline", TEXT);
    }
    if (kind != &problem_region) {
        draw(true);
        expect_text("the wallboard", "only partly served: " TEXT);
    }
    top_title(world.model, title, sizeof(title));
    assert_memory_equal(title, "!! " BRIEF, strlen("!! " BRIEF));
    view_next(world.model, &step);
    assert_true(kind->is_instant || strstr(step.text, TEXT) != NULL);
}

static void expect_status(const struct problem_kind *kind)
{
    char wanted[128];
    strbuf_reset(&text);
    struct json_out json = json_out_object(&text);
    status_json(world.model, NS_PER_MINUTE, NULL, &json);
    (void)snprintf(wanted, sizeof(wanted), "\"kind\":\"%s\",\"subject\":\"SHOP\"", kind->id);
    expect_text("the JSON", wanted);
    strbuf_reset(&text);
    status_prometheus(world.model, NS_PER_MINUTE, &text);
    (void)snprintf(wanted, sizeof(wanted),
                   "farshore_problem{kind=\"%s\",subject=\"SHOP\",severity=\"critical\"} 1",
                   kind->id);
    expect_text("the metrics", wanted);
    strbuf_reset(&text);
    status_text(world.model, NS_PER_MINUTE, NULL, true, &text);
    (void)snprintf(wanted, sizeof(wanted), "problem %s/SHOP: ", kind->id);
    expect_text("the status", wanted);
    if (!kind->has_own_exit_code) {
        expect_text("the status", "CRITICAL: " TEXT);
    }
}

static void on_notice(void *context, const struct notice *notice)
{
    (void)context;
    if (!notice->is_quiet) {
        assert_true(notice->kind != NOTICE_PROBLEM || raised.kind->webhook.event == NULL);
        strbuf_printf(&text, "%d %s;", (int)notice->severity, notice->summary);
    }
}

static void expect_webhooks(const struct problem_kind *kind)
{
    static const struct region_view region = {.name = "rg1"};
    struct tracker *tracker = tracker_new(NS_PER_MINUTE, (struct notice_sink){NULL, on_notice});
    struct tracker_input input = {.regions = &region, .region_count = 1, .problems = &list};
    strbuf_reset(&text);
    for (int i = 0; i < 600; i++, input.mono_ns += NS_PER_S) {
        list.shown = list.count = i < 500 ? 1 : 0;
        (void)tracker_update(tracker, &input);
    }
    assert_string_equal(text.text,
                        kind->webhook.is_posted_elsewhere ? "" : "2 " TEXT ";0 Ended: " TEXT ";");
    tracker_free(tracker);
}

static void put_in_other(void *context, const struct event *event)
{
    if (event->type == EVT_PROBLEM) {
        world_put(context, *event);
    }
}

/* Another process finds nothing itself. */
static void expect_shared(const struct problem_kind *kind)
{
    static struct world other;
    raised.kind = NULL;
    world_init(&other, 3);
    world_start(&other);
    world_put(&other, (struct event){.type = EVT_OBSERVER, .u.observer.host = "observer-1"});
    hand_over_emit(world.model, HAND_OVER_REGIONS, &(struct event_sink){&other, put_in_other});
    view_problems(other.model, &list);
    assert_int_equal(list.shown, kind->is_shared ? 1 : 0);
    assert_true(!kind->is_shared || (list.at[0].is_shared && list.at[0].for_ns >= 3 * NS_PER_S));
    world_put(&other, (struct event){.type = EVT_OBSERVER,
                                     .u.observer = {.host = "observer-1", .age_ns = 1}});
    view_problems(other.model, &list);
    assert_int_equal(list.shown, 0);
    world_destroy(&other);
}

static void every_kind_reaches_every_output(void **state)
{
    (void)state;
    for (const struct problem_kind *const *kind = problem_kinds; *kind != NULL; kind++) {
        struct ui *ui = NULL;
        begin(NULL);
        assert_int_equal(ui_create(&(struct ui_options){0}, &ui, NULL), ST_OK);
        assert_int_equal(count_rings(ui), 0);
        raise_problem(*kind, SEV_CRIT, HARMS_SERVICE);
        assert_int_equal(count_rings(ui), *kind == &problem_region ? 0 : 1); /* its verdict rings */
        expect_screens(*kind);
        expect_status(*kind);
        expect_webhooks(*kind);
        expect_shared(*kind);
        ui_destroy(ui);
        world_destroy(&world);
    }
}

static void write_snapshot(void *context, struct strbuf *lines)
{
    snapshot_write(context, lines);
}

static uint64_t digest(void *context)
{
    return model_digest(context);
}

static void put_in_recording(void *context, const struct event *event)
{
    struct event_sink sink = recorder_sink(context);
    struct incident incident;
    sink.put(sink.context, event);
    if (incident_of(event, &incident)) {
        recorder_incident(context, incident.kind, incident.text);
    }
}

static void put_in_world(void *context, const struct event *event)
{
    world_put(context, *event);
}

/* Record some calm, and then the problem until it has done lasting harm. Returns its start. */
static int64_t record_problem(const struct problem_kind *kind, const char *path)
{
    struct recorder *recorder = NULL;
    begin(NULL);
    const struct recorder_options options = {
        .file = path,
        .head = {.program = "farshore", .version = "1", .mode = "live"},
        .source = {.context = world.model, .snapshot = write_snapshot, .digest = digest},
        .limits = {.frame_ns = 5 * NS_PER_S, .snapshot_events = 1},
        .is_hurried = true};
    assert_int_equal(recorder_open(&options, &recorder, NULL), ST_OK);
    world.recorder = (struct event_sink){recorder, put_in_recording};
    world_run(&world, 5);
    raised.after_mono_ns = world.mono_ns + 1;
    raise_problem(kind, SEV_CRIT, HARMS_SERVICE);
    world_run(&world, (int)(kind->webhook.after_ns / NS_PER_S));
    harms_emit(world.model, &(struct event_sink){&world, put_in_world});
    world_run(&world, 5);
    assert_int_equal(recorder_close(recorder, NULL), ST_OK);
    world_destroy(&world);
    return list.at[0].since_at_ns;
}

static void keep_message(void *context, enum severity severity, const char *message)
{
    (void)severity;
    strbuf_put(context, message);
}

static void expect_replay(const char *path, int64_t since_at_ns, bool is_incident)
{
    const struct replay_open_options options = {
        .path = path, .kind = UI_REPLAY_FILE, .context = &text, .say = keep_message};
    struct replay *replay = NULL;
    assert_int_equal(replay_open(&options, &replay, NULL), ST_OK);
    view_problems(replay_model(replay), &list);
    assert_int_equal(list.count, 0);
    strbuf_reset(&text);
    replay_request(replay, &(struct ui_replay_request){.action = UI_REPLAY_INCIDENT, .ns = 1});
    expect_text("the replay's next incident", is_incident ? "failure: " TEXT : "no later");
    replay_request(replay, &(struct ui_replay_request){
                               .action = UI_REPLAY_GO, .is_offset = true, .ns = INT64_MAX});
    view_problems(replay_model(replay), &list);
    assert_int_equal(list.shown, 1);
    assert_ptr_equal(list.at[0].kind, raised.kind);
    assert_string_equal(list.at[0].text, TEXT);
    assert_int_equal(list.at[0].since_at_ns, since_at_ns);
    replay_close(replay);
}

static void export_to_text(const char *path, const struct export_format *format)
{
    static const struct recording_report report;
    struct export_job job = {.format = format, .file = "x.frec", .report = &report};
    char *output = NULL;
    size_t length = 0;
    assert_int_equal(player_open(path, &job.player, NULL), ST_OK);
    job.from_ns = player_first(job.player).mono_ns;
    job.to_ns = player_last(job.player).mono_ns;
    job.out = open_memstream(&output, &length);
    assert_int_equal(export_run(&job, NULL), ST_OK);
    assert_int_equal(fclose(job.out), 0);
    strbuf_reset(&text);
    strbuf_put(&text, output);
    free(output);
    player_close(job.player);
}

static void expect_post_mortem(const char *path, int64_t since_at_ns, bool is_incident)
{
    char start[DURATION_TEXT_BYTES], wanted[128];
    export_to_text(path, &export_formats[0]);
    if (is_incident) {
        expect_text("the post-mortem", "# Post-mortem: " TEXT);
    }
    export_to_text(path, &export_formats[1]);
    time_print_iso(start, since_at_ns);
    (void)snprintf(wanted, sizeof(wanted), "\"fault\":{\"at\":\"%.19s", start);
    expect_text("the exported JSON", is_incident ? wanted : "\"incidents\":[]");
}

/* A region's incident is made of its verdicts. The others are risks that can last for weeks. */
static bool starts_incident(const struct problem_kind *kind)
{
    return kind != &problem_region && kind != &problem_check && kind != &problem_kubernetes &&
           kind != &problem_unprotected && kind != &problem_no_mirror &&
           kind != &problem_storage_low;
}

static void every_kind_reaches_the_replay_and_the_post_mortem(void **state)
{
    char folder[] = "/tmp/farshore-problems-XXXXXX", path[sizeof(folder) + 16];
    (void)state;
    assert_non_null(mkdtemp(folder));
    (void)snprintf(path, sizeof(path), "%s/x.frec", folder);
    for (const struct problem_kind *const *kind = problem_kinds; *kind != NULL; kind++) {
        bool is_incident = starts_incident(*kind);
        int64_t since_at_ns = record_problem(*kind, path);
        expect_replay(path, since_at_ns, is_incident);
        expect_post_mortem(path, since_at_ns, is_incident);
        assert_int_equal(unlink(path), 0);
    }
    assert_int_equal(rmdir(folder), 0);
}

static void the_manual_lists_every_kind(void **state)
{
    static char page[1 << 16];
    FILE *file = fopen(FS_DOCS "/reference/problems.md", "r");
    (void)state;
    assert_non_null(file);
    assert_true(fread(page, 1, sizeof(page) - 1, file) > 0);
    assert_int_equal(fclose(file), 0);
    for (const struct problem_kind *const *kind = problem_kinds; *kind != NULL; kind++) {
        char row[512];
        assert_ptr_equal(problem_kind_of((*kind)->id), *kind);
        (void)snprintf(row, sizeof(row), "| `%s` | %s |", (*kind)->id, (*kind)->help);
        if (strstr(page, row) == NULL) {
            fail_msg("docs/reference/problems.md lacks the row\n%s", row);
        }
    }
}

static void each_sign_of_the_wallboard_follows_only_its_harm(void **state)
{
    (void)state;
    begin(NULL);
    raise_problem(&problem_link_congested, SEV_CRIT, HARMS_PROTECTION);
    draw(true);
    expect_text("the wallboard", "Applications are served from rg1");
    expect_text("the wallboard", " AT RISK ");
    raise_problem(&problem_link_congested, SEV_WARN, HARMS_SERVICE);
    draw(true);
    expect_text("the wallboard", "Applications are served, but " TEXT);
    expect_text("the wallboard", " PROTECTED ");
    raise_problem(&problem_link_congested, SEV_WARN, HARMS_APPLICATION);
    draw(true);
    expect_text("the wallboard", "Applications are served from rg1");
    expect_text("the wallboard", " PROTECTED ");
    world_destroy(&world);
}

static void a_problem_that_comes_and_goes_is_one_until_it_has_cleared(void **state)
{
    (void)state;
    begin(NULL);
    raise_problem(&problem_no_writes, SEV_CRIT, HARMS_SERVICE);
    int64_t since_at_ns = list.at[0].since_at_ns;
    for (uint32_t returns = 0; returns < 4; returns++) {
        raise_problem(NULL, SEV_OK, 0);
        assert_true(list.count == 1 && list.at[0].is_clearing && list.at[0].severity == SEV_WARN);
        assert_int_equal(list.shown, returns >= 2 ? 1 : 0);
        raise_problem(&problem_no_writes, SEV_CRIT, HARMS_SERVICE);
        assert_int_equal(list.at[0].since_at_ns, since_at_ns);
    }
    raise_problem(NULL, SEV_OK, 0);
    world_run(&world, CLEAR_S);
    view_problems(world.model, &list);
    assert_int_equal(list.count, 0);
    world_destroy(&world);
}

static void expect_only_history(const char *output)
{
    expect_text(output, "ended 4s ago (comes and goes): " TEXT);
    assert_null(strstr(text.text, raised.advice));
    assert_null(strstr(text.text, "Applications are served, but"));
}

static void a_problem_that_is_held_after_its_end_claims_no_harm(void **state)
{
    (void)state;
    begin(NULL);
    raised.advice = "Start rg1-n2";
    for (int i = 0; i < 3; i++) {
        raise_problem(&problem_stream_leaderless, SEV_CRIT, HARMS_SERVICE);
        raise_problem(NULL, SEV_OK, 0);
    }
    raised.kind = &problem_stream_leaderless; /* for the message of a failure; no time passes */
    draw(false);
    expect_only_history("the console");
    draw(true);
    expect_only_history("the wallboard");
    strbuf_reset(&text);
    status_text(world.model, NS_PER_MINUTE, NULL, true, &text);
    expect_only_history("status");
    world_destroy(&world);
}

static void put_harm(void *context, const struct event *event)
{
    *(int64_t *)context = event->u.harm.age_ns;
    world_put(&world, *event);
}

/* Of the failure that a warning becomes after this time. */
static int64_t age_of_failure(int seconds)
{
    int64_t age_ns = -1;
    const struct event_sink sink = {&age_ns, put_harm};
    begin(NULL);
    raise_problem(&problem_server_slow, SEV_WARN, HARMS_SERVICE);
    harms_emit(world.model, &sink);
    world_run(&world, seconds);
    raise_problem(&problem_server_slow, SEV_CRIT, HARMS_SERVICE);
    age_ns = -1;
    harms_emit(world.model, &sink);
    world_destroy(&world);
    return age_ns;
}

static void a_failure_starts_with_its_warning_unless_that_is_old(void **state)
{
    (void)state;
    assert_in_range(age_of_failure(20), 25 * NS_PER_S, 30 * NS_PER_S);
    assert_int_equal(age_of_failure(100), 0);
}

static void only_a_warning_can_be_accepted_and_only_by_its_name(void **state)
{
    static const struct {
        const char *accepted;
        bool matches;
    } cases[] = {{"peers", true},       {"dns,peers/SHOP", true}, {"peers/SH*,dns", true},
                 {"peers/SH", false},   {"peer", false},          {"peers/SHOPS", false},
                 {",,dns/SHOP,", false}};
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char why[2 * VIEW_REASON_BYTES];
        begin(cases[i].accepted);
        raise_problem(&problem_peers, SEV_WARN, HARMS_APPLICATION);
        assert_int_equal(list.shown, cases[i].matches ? 0 : 1);
        (void)status_evaluate(world.model, NS_PER_MINUTE, why, sizeof(why));
        assert_int_equal(strcmp(why, TEXT) != 0, cases[i].matches);
        assert_int_equal(problems_find(&list, &problem_peers) == NULL, cases[i].matches);
        draw(true);
        assert_int_equal(strstr(text.text, TEXT) == NULL, cases[i].matches);
        raise_problem(&problem_peers, SEV_CRIT, HARMS_SERVICE);
        assert_int_equal(list.shown, 1);
        world_destroy(&world);
    }
}

static void a_dead_standby_hides_only_what_harms_the_protection(void **state)
{
    (void)state;
    begin(NULL);
    raised.effect = &problem_mirrors;
    raise_problem(&problem_region, SEV_CRIT, HARMS_PROTECTION);
    assert_true(list.shown == 1 && list.at[1].hidden_by == &problem_region);
    raised.effect = &problem_dns;
    raise_problem(&problem_region, SEV_CRIT, HARMS_PROTECTION);
    assert_int_equal(list.shown, 2);
    raise_problem(&problem_region, SEV_CRIT, HARMS_SERVICE);
    assert_int_equal(list.shown, 1);
    world_destroy(&world);
}

static void a_full_list_keeps_the_worst_and_counts_the_others(void **state)
{
    struct problem_search search = {.list = &list, .kind = &problem_peers};
    uint32_t more = 0, critical = 0;
    (void)state;
    list.count = 0;
    for (int i = 0; i < 100; i++) {
        (void)problem_add(&search, i == 50 ? SEV_CRIT : SEV_WARN, "SHOP");
    }
    for (size_t i = 0; i < list.count; i++) {
        more += list.at[i].more;
        critical += list.at[i].severity == SEV_CRIT ? 1 : 0;
    }
    assert_true(list.count == PROBLEMS_OF_KIND_MOST && list.count + more == 100 && critical == 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_kind_reaches_every_output),
        cmocka_unit_test(every_kind_reaches_the_replay_and_the_post_mortem),
        cmocka_unit_test(the_manual_lists_every_kind),
        cmocka_unit_test(each_sign_of_the_wallboard_follows_only_its_harm),
        cmocka_unit_test(a_problem_that_comes_and_goes_is_one_until_it_has_cleared),
        cmocka_unit_test(a_problem_that_is_held_after_its_end_claims_no_harm),
        cmocka_unit_test(a_failure_starts_with_its_warning_unless_that_is_old),
        cmocka_unit_test(only_a_warning_can_be_accepted_and_only_by_its_name),
        cmocka_unit_test(a_dead_standby_hides_only_what_harms_the_protection),
        cmocka_unit_test(a_full_list_keeps_the_worst_and_counts_the_others),
    };
    strbuf_init(&text, alloc_heap());
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    strbuf_destroy(&text);
    return failed;
}
