/*
 * test_run.c - a run of two fences, where servers refuse some of it, on a clock of its own.
 *
 * The linker gives us questions, requests and the journal (CMakeLists.txt). What a run does with real
 * servers, and after it was killed, is tests/integration/actions/runs.py.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "farshore/actions/run.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/js_errors.h"

#define FORGOTTEN_NS (150 * NS_PER_S) /* servers forget an announcement */

static struct world {
    int64_t now_ns, pause_ns; /* before the second fence */
    int64_t announced_ns;     /* 0: not */
    bool is_closed;           /* fences are refused, unless it is announced */
    bool is_leaderless;       /* the server that answers first knows no leader */
    bool is_led;              /* and there is one all the same */
    bool is_fenced[2];
    int max_age;    /* of the origins, which answer; 0: they are dead */
    bool is_led_on; /* the origins answer with the subjects that they have */
    int sent_max_age;
    int undone;                /* steps that the journal was told to forget */
    bool is_fence_undone;      /* one of them is a fence */
    int undone_before_back;    /* of them, when the subjects went back */
    bool is_late;              /* fences are on their way for longer than anybody waits */
    int64_t led_again_ns;      /* until then nobody takes a fence back */
    int given_back;            /* requests that take a fence back */
    bool is_promoted;          /* the mirror M, though nobody heard the answer */
    char text[ERR_TEXT_BYTES]; /* of the last outcome in the journal */
} world;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
int __wrap_nanosleep(const struct timespec *time, struct timespec *rest);
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err);
enum fs_status __wrap_journal_outcome(struct journal *journal, const char *step,
                                      const struct journal_answer *outcome, struct err *err);
enum fs_status __wrap_journal_end(struct journal *journal, bool is_done, const char *text,
                                  const char *counts, struct err *err);
enum fs_status __wrap_journal_value(struct journal *journal, const char *step, const char *name,
                                    const char *json, struct err *err);

int64_t __wrap_clock_mono_ns(void)
{
    return world.now_ns;
}

int __wrap_nanosleep(const struct timespec *time, struct timespec *rest)
{
    (void)rest;
    world.now_ns += time->tv_sec * NS_PER_S + time->tv_nsec;
    return 0;
}

/* Who has a subject; a dead stream's own leader says nothing. */
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api;
    (void)err;
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    reply->outcome = OUTCOME_UNKNOWN;
    if (strstr(request->subject, "STREAM.NAMES") != NULL &&
        strstr(request->body, "_FENCED.>") != NULL) {
        reply->outcome = OUTCOME_OK;
        strbuf_printf(&reply->body, "{\"total\":2,\"limit\":1024,\"streams\":[\"%s\",\"%s\"]}",
                      world.is_fenced[0] ? "A" : "Y", world.is_fenced[1] ? "B" : "Z");
    } else if (strstr(request->subject, "STREAM.NAMES") != NULL) {
        int i = strstr(request->body, ".A.") != NULL ? 0 : 1;
        bool is_parked = strstr(request->body, "_FENCED.") != NULL;
        reply->outcome = OUTCOME_OK;
        strbuf_printf(&reply->body, "{\"streams\":[%s]}",
                      is_parked != world.is_fenced[i] ? ""
                      : i == 0                        ? "\"A\""
                                                      : "\"B\"");
    } else if (world.is_promoted && strstr(request->subject, "INFO.M") != NULL) {
        reply->outcome = OUTCOME_OK;
        strbuf_put(&reply->body,
                   "{\"config\":{\"subjects\":[\"own.A.>\"]},\"cluster\":{\"leader\":\"n\"}}");
    } else if (world.is_led_on && (strstr(request->subject, "INFO.A") != NULL ||
                                   strstr(request->subject, "INFO.B") != NULL)) {
        char name = request->subject[strlen(request->subject) - 1];
        reply->outcome = OUTCOME_OK;
        strbuf_printf(&reply->body,
                      "{\"config\":{\"subjects\":[\"%s.%c.>\"]},\"cluster\":{\"leader\":\"n\"}}",
                      world.is_fenced[name - 'A'] ? "_FENCED" : "own", name);
    } else if (world.max_age > 0) {
        reply->outcome = OUTCOME_OK;
        strbuf_printf(&reply->body, "{\"config\":{\"subjects\":[\"old\"],\"max_age\":%d}}",
                      world.max_age);
    }
    return ST_OK;
}

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    (void)api;
    (void)right;
    (void)err;
    bool is_known = world.announced_ns != 0 && world.now_ns - world.announced_ns < FORGOTTEN_NS;
    api_reply_end(reply);
    if (strcmp(request->subject, "announce") == 0) {
        world.announced_ns = world.now_ns;
    } else if (strcmp(request->subject, "withdraw") == 0) {
        world.announced_ns = 0;
    } else if (world.is_closed && !is_known) {
        reply->outcome = OUTCOME_REFUSED;
        reply->code = 10118;
    } else {
        reply->outcome = world.is_leaderless ? OUTCOME_REFUSED : OUTCOME_UNKNOWN;
        reply->code = world.is_leaderless ? 10008 : 0;
        bool is_back = strstr(request->body, "own.") != NULL;
        world.given_back += is_back;
        if (is_back && world.now_ns < world.led_again_ns) {
            reply->outcome = OUTCOME_REFUSED;
            reply->code = JS_ERR_NO_META_LEADER;
            return ST_OK;
        }
        if ((!world.is_leaderless || world.is_led) && !world.is_late) {
            world.is_fenced[strcmp(request->subject, "A") == 0 ? 0 : 1] =
                strstr(request->body, "_FENCED.") != NULL;
        }
        world.undone_before_back =
            strstr(request->body, "own.") != NULL ? world.undone : world.undone_before_back;
        const char *max_age = strstr(request->body, "\"max_age\":");
        world.sent_max_age = max_age != NULL ? max_age[10] - '0' : 0;
    }
    return ST_OK;
}

enum fs_status __wrap_journal_outcome(struct journal *journal, const char *step,
                                      const struct journal_answer *outcome, struct err *err)
{
    (void)journal;
    (void)step;
    (void)err;
    (void)snprintf(world.text, sizeof(world.text), "%s",
                   outcome->text != NULL ? outcome->text : "");
    return ST_OK;
}

enum fs_status __wrap_journal_end(struct journal *journal, bool is_done, const char *text,
                                  const char *counts, struct err *err)
{
    (void)counts;
    (void)journal;
    (void)is_done;
    (void)text;
    (void)err;
    return ST_OK;
}
enum fs_status __wrap_journal_value(struct journal *journal, const char *step, const char *name,
                                    const char *json, struct err *err)
{
    (void)journal;
    (void)json;
    (void)err;
    if (strcmp(name, JOURNAL_UNDONE) == 0) {
        world.undone++;
        world.is_fence_undone = world.is_fence_undone || strstr(step, "fence.") != NULL;
    }
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static enum fs_status judge(void *context, size_t step, bool *is_of_stream, struct err *err)
{
    *is_of_stream = false;
    (void)context;
    (void)err;
    world.now_ns += step == 2 ? world.pause_ns : 0;
    return ST_OK;
}

static enum fs_status refuse_the_last(void *context, size_t step, bool *is_of_stream,
                                      struct err *err)
{
    *is_of_stream = false;
    (void)context;
    return step == 2 ? err_set(err, ST_REFUSED, "a guard") : ST_OK;
}

static const struct plan_step fence_of_a = {.kind = DO_FENCE,
                                            .id = "fence.A",
                                            .account = "APP",
                                            .stream = "A",
                                            .expect = "A",
                                            .subject = "A",
                                            .body = "{\"subjects\":[\"_FENCED.A.>\"]}",
                                            .undo_body = "{\"subjects\":[\"own.A.>\"]}"};

static enum run_result run(const struct world *begin)
{
    static struct run_report report;
    const struct plan_step steps[] = {
        {.kind = DO_ANNOUNCE, .id = "announce", .subject = "announce"},
        fence_of_a,
        {.kind = DO_FENCE,
         .id = "fence.B",
         .account = "APP",
         .stream = "B",
         .expect = "B",
         .subject = "B",
         .body = "{\"subjects\":[\"_FENCED.B.>\"]}",
         .undo_body = "{\"subjects\":[\"own.B.>\"]}"},
        {.kind = DO_WITHDRAW, .id = "withdraw", .subject = "withdraw"},
    };
    const struct run_options options = {.steps = steps, .step_count = 4, .hooks = {.judge = judge}};
    world = *begin;
    world.now_ns = NS_PER_S;
    run_steps(&options, &report);
    return report.result;
}

static void an_announcement_that_was_forgotten_is_made_again(void **state)
{
    (void)state;
    assert_int_equal(run(&(struct world){.is_closed = true, .pause_ns = 300 * NS_PER_S}),
                     RESULT_DONE);
    assert_int_equal(world.announced_ns, 0);
}

static void what_a_leader_made_is_not_refused_by_a_server_without_one(void **state)
{
    (void)state;
    assert_int_equal(run(&(struct world){.is_leaderless = true, .is_led = true}), RESULT_DONE);
}

static void without_any_leader_the_run_is_refused(void **state)
{
    (void)state;
    assert_int_equal(run(&(struct world){.is_leaderless = true}), RESULT_REFUSED);
}

/* One step of a plan that is hours old, on origins with other limits by now; what was sent. */
static int go_on(enum plan_kind kind, int max_age)
{
    static struct run_report report;
    bool is_back = kind == DO_UNFENCE;
    const char *own = "{\"subjects\":[\"own.A.>\"],\"max_age\":1}";
    const char *fenced = "{\"subjects\":[\"_FENCED.A.>\"],\"max_age\":1}";
    const struct plan_step step = {.kind = kind,
                                   .id = "it.A",
                                   .account = "APP",
                                   .stream = "A",
                                   .expect = "A",
                                   .subject = "A",
                                   .body = is_back ? own : fenced,
                                   .undo_body = is_back ? fenced : own};
    struct journal_step begun = {.plan = step};
    const struct journal_state story = {.steps = &begun, .step_count = 1};
    const struct run_options options = {.steps = &step, .step_count = 1, .logged = &story};
    world = (struct world){.now_ns = NS_PER_S, .is_fenced = {is_back, is_back}, .max_age = max_age};
    run_steps(&options, &report);
    assert_int_equal(report.result, RESULT_DONE);
    assert_int_equal(world.is_fenced[0], !is_back);
    return world.sent_max_age;
}

static void an_origin_that_lives_keeps_the_limits_of_now(void **state)
{
    (void)state;
    assert_int_equal(go_on(DO_UNFENCE, 7), 7);
    assert_int_equal(go_on(DO_FENCE, 7), 7);
}

static void an_unfence_reports_what_holds_now(void **state)
{
    (void)state;
    (void)go_on(DO_UNFENCE, 7);
    assert_string_equal(world.text, "A has its subjects again");
}

static void a_dead_origin_gets_no_limits(void **state)
{
    (void)state;
    assert_int_equal(go_on(DO_UNFENCE, 0), 0);
    assert_int_equal(go_on(DO_FENCE, 0), 0);
}

static int told_undone; /* steps that whoever listens was told of as never made */

static void hear_undone(void *context, const struct run_news *news)
{
    (void)context;
    told_undone += news->is_undone ? 1 : 0;
}

/* A fence whose origin lives, or is dead, and then a promotion that is refused by its guard. skip: go on
 * with such a run behind its fence, without this stream. */
static void stop_behind_a_fence(bool is_living, const char *skip, const struct world *begin,
                                struct run_report *report)
{
    static struct plan_step steps[3]; /* as a plan's, they lie below the stack */
    const struct plan_step made[] = {
        fence_of_a,
        {.kind = is_living ? DO_DRAIN : DO_KEEP, .id = "drain.A", .account = "APP", .stream = "A"},
        {.kind = DO_PROMOTE, .id = "promote.A", .account = "APP", .stream = "M"},
    };
    struct journal_step known[3] = {{.state = STEP_DONE, .sent = 1}, {.state = STEP_DONE}};
    const struct journal_state story = {.steps = known, .step_count = 3};
    const struct run_options options = {
        .steps = steps,
        .step_count = 3,
        .skips = &skip,
        .skip_count = skip != NULL ? 1 : 0,
        .logged = skip != NULL ? &story : NULL,
        .hooks = {.judge = refuse_the_last, .on_progress = hear_undone}};
    told_undone = 0;
    memcpy(steps, made, sizeof(steps));
    steps[1].is_read = is_living;
    for (size_t i = 0; i < 3; i++) {
        known[i].plan = steps[i];
    }
    world = *begin;
    world.now_ns = NS_PER_S;
    world.is_fenced[0] = skip != NULL;
    run_steps(&options, report);
}

static void who_stops_in_mid_switchover_gives_back(void **state)
{
    struct run_report report;
    (void)state;
    stop_behind_a_fence(true, NULL,
                        &(struct world){.led_again_ns = 20 * NS_PER_S, .is_led_on = true}, &report);
    assert_int_equal(report.result, RESULT_STOPPED);
    assert_false(world.is_fenced[0]);
    assert_true(world.undone >= 2); /* the fence, and all that rested on it */
    assert_true(told_undone >= 2);  /* else screens count it among those without writes for good */
    assert_non_null(strstr(report.text, "A accepts writes again"));
}

/* The answer to its promotion was lost with the process that sent it: two would have the subjects. */
static void whose_successor_has_the_writes_stays_fenced(void **state)
{
    static struct plan_step steps[3];
    struct run_report report;
    const struct plan_step made[] = {
        fence_of_a,
        {.kind = DO_DRAIN, .id = "drain.A", .account = "APP", .stream = "A", .is_read = true},
        {.kind = DO_PROMOTE,
         .id = "promote.A",
         .account = "APP",
         .stream = "M",
         .body = "{\"subjects\":[\"own.A.>\"]}"},
    };
    struct journal_step known[3] = {
        {.state = STEP_DONE, .sent = 1}, {.state = STEP_DONE}, {.state = STEP_UNSURE, .sent = 1}};
    const struct journal_state story = {.steps = known, .step_count = 3};
    const struct run_options options = {
        .steps = steps, .step_count = 3, .logged = &story, .is_aborting = true};
    (void)state;
    memcpy(steps, made, sizeof(steps));
    for (size_t i = 0; i < 3; i++) {
        known[i].plan = steps[i];
    }
    world = (struct world){.now_ns = NS_PER_S, .is_fenced = {true}, .is_promoted = true};
    run_steps(&options, &report);
    assert_int_equal(report.result, RESULT_STOPPED);
    assert_true(world.is_fenced[0]);
    assert_int_equal(world.given_back, 0);
    assert_non_null(strstr(report.text, "M already accepts writes for A"));
}

/* Also where others have moved before it. */
static void the_second_one_gets_its_subjects_back_too(void **state)
{
    static struct plan_step steps[6];
    struct run_report report;
    const struct plan_step made[] = {
        {.kind = DO_FENCE, .id = "fence.A", .account = "APP", .stream = "A"},
        {.kind = DO_DRAIN, .id = "drain.A", .account = "APP", .stream = "A"},
        {.kind = DO_PROMOTE, .id = "promote.A", .account = "APP", .stream = "MA"},
        {.kind = DO_FENCE,
         .id = "fence.B",
         .account = "APP",
         .stream = "B",
         .expect = "B",
         .subject = "B",
         .body = "{\"subjects\":[\"_FENCED.B.>\"]}",
         .undo_body = "{\"subjects\":[\"own.B.>\"]}"},
        {.kind = DO_DRAIN, .id = "drain.B", .account = "APP", .stream = "B", .is_read = true},
        {.kind = DO_PROMOTE, .id = "promote.B", .account = "APP", .stream = "MB"},
    };
    struct journal_step known[6] = {{.state = STEP_DONE, .sent = 1},
                                    {.state = STEP_DONE},
                                    {.state = STEP_DONE, .sent = 1},
                                    {.state = STEP_DONE, .sent = 1}};
    const struct journal_state story = {.steps = known, .step_count = 6};
    const struct run_options options = {
        .steps = steps, .step_count = 6, .logged = &story, .is_aborting = true};
    (void)state;
    memcpy(steps, made, sizeof(steps));
    for (size_t i = 0; i < 6; i++) {
        known[i].plan = steps[i];
    }
    world = (struct world){.now_ns = NS_PER_S, .is_fenced = {true, true}, .is_led_on = true};
    run_steps(&options, &report);
    assert_true(world.is_fenced[0]);
    assert_false(world.is_fenced[1]);
    assert_non_null(strstr(report.text, "B accepts writes again"));
}

/* Fenced by a process that was killed: nobody else would take its writes. */
static void who_is_skipped_in_mid_switchover_takes_writes_again(void **state)
{
    struct run_report report;
    (void)state;
    stop_behind_a_fence(true, "A", &(struct world){.is_led_on = true}, &report);
    assert_int_equal(report.result, RESULT_STOPPED);
    assert_false(world.is_fenced[0]);
    assert_non_null(strstr(report.text, "A accepts writes again"));
    /* Who is killed right behind it must not believe that what was compared is all. */
    assert_int_equal(world.undone_before_back, 1);
    stop_behind_a_fence(false, "A", &(struct world){0}, &report);
    assert_true(world.is_fenced[0]);
}

/* It looks as if nothing had to be taken back. */
static void a_fence_that_may_still_come_is_taken_back_behind_it(void **state)
{
    struct run_report report;
    (void)state;
    stop_behind_a_fence(true, NULL, &(struct world){.is_late = true, .is_led_on = true}, &report);
    assert_int_equal(report.result, RESULT_STOPPED);
    assert_int_equal(report.step, 0);
    assert_int_equal(world.given_back, 1);
}

static void a_dead_region_stays_fenced(void **state)
{
    struct run_report report;
    (void)state;
    stop_behind_a_fence(false, NULL, &(struct world){0}, &report);
    assert_int_equal(report.result, RESULT_STOPPED);
    assert_true(world.is_fenced[0]);
    assert_int_equal(world.undone, 0);
    /* One that dies in mid-switchover: the meta group would take its fence back, and a failover have none. */
    stop_behind_a_fence(true, NULL, &(struct world){0}, &report);
    assert_true(world.is_fenced[0]);
    assert_non_null(strstr(report.text, "WRITES TO A ARE FAILING: the stream does not respond"));
}

/* It never became a mirror: its successor's writes have nowhere to go. */
static void who_is_skipped_does_not_come_home(void **state)
{
    const struct plan_step steps[] = {
        {.kind = DO_REMOVE, .id = "remove.B", .account = "APP", .stream = "B", .expect = "A"},
        {.kind = DO_MIRROR, .id = "mirror.B", .account = "APP", .stream = "B", .expect = "A"},
        fence_of_a,
        {.kind = DO_PROMOTE, .id = "promote.A", .account = "APP", .stream = "B", .expect = "B"},
    };
    const struct run_options options = {
        .steps = steps, .step_count = 4, .skips = (const char *const[]){"B"}, .skip_count = 1};
    struct run_report report;
    (void)state;
    world = (struct world){.now_ns = NS_PER_S};
    run_steps(&options, &report);
    assert_false(world.is_fenced[0]);
    assert_non_null(strstr(report.text, "done except for 4 steps of B"));
}

/* A bucket's subjects begin with a dollar: no write is tried on such. */
static void a_stream_that_no_write_can_be_tried_on_is_no_obstacle(void **state)
{
    static const struct plan_step step = {.kind = DO_VERIFY,
                                          .id = "verify.KV_A",
                                          .account = "APP",
                                          .stream = "KV_A",
                                          .expect = "KV_A",
                                          .is_read = true};
    const struct run_options options = {.steps = &step, .step_count = 1};
    struct run_report report;
    (void)state;
    world = (struct world){.now_ns = NS_PER_S, .max_age = 1};
    run_steps(&options, &report);
    assert_int_equal(report.result, RESULT_DONE);
}

/* Else a run that stopped there would offer to skip it. */
static void a_server_is_no_stream(void **state)
{
    (void)state;
    assert_false(run_is_about(&(struct plan_step){.id = "withdraw.rg1-n1"}, "rg1-n1"));
    assert_false(run_is_about(&(struct plan_step){.id = "keep"}, ""));
    assert_true(run_is_about(&(struct plan_step){.id = "consumer.A.worker"}, "A"));
    assert_false(run_is_about(&(struct plan_step){.id = "fence.AB"}, "A"));
}

/* The run's process was killed while both fences were on their way. */
static void every_fence_that_can_still_arrive_is_reported(void **state)
{
    static struct plan_step steps[6];
    struct run_report report;
    const struct plan_step made[] = {
        fence_of_a,
        {.kind = DO_DRAIN, .id = "drain.A", .account = "APP", .stream = "A", .is_read = true},
        {.kind = DO_PROMOTE, .id = "promote.A", .account = "APP", .stream = "MA"},
        {.kind = DO_FENCE,
         .id = "fence.B",
         .account = "APP",
         .stream = "B",
         .expect = "B",
         .subject = "B",
         .body = "{\"subjects\":[\"_FENCED.B.>\"]}",
         .undo_body = "{\"subjects\":[\"own.B.>\"]}"},
        {.kind = DO_DRAIN, .id = "drain.B", .account = "APP", .stream = "B", .is_read = true},
        {.kind = DO_PROMOTE, .id = "promote.B", .account = "APP", .stream = "MB"},
    };
    struct journal_step known[6] = {[0] = {.state = STEP_UNSURE, .sent = 1},
                                    [3] = {.state = STEP_UNSURE, .sent = 1}};
    const struct journal_state story = {.steps = known, .step_count = 6};
    const struct run_options options = {
        .steps = steps, .step_count = 6, .logged = &story, .is_aborting = true};
    (void)state;
    memcpy(steps, made, sizeof(steps));
    for (size_t i = 0; i < 6; i++) {
        known[i].plan = steps[i];
    }
    world = (struct world){.now_ns = NS_PER_S, .is_late = true, .is_led_on = true};
    run_steps(&options, &report);
    assert_non_null(strstr(report.text, "A accepts writes now, but the fence can still arrive"));
    assert_non_null(strstr(report.text, "a late fence can also block writes to B"));
    assert_null(strstr(report.text, "writes again"));
}

/* Otherwise a resume finds that the run has sent nothing, and the first guard that refuses ends it. */
static void a_fence_that_can_still_arrive_stays_in_the_journal(void **state)
{
    struct run_report report;
    (void)state;
    stop_behind_a_fence(true, NULL, &(struct world){.is_late = true, .is_led_on = true}, &report);
    assert_false(world.is_fence_undone);
    assert_non_null(strstr(report.text, "can still arrive: resume the run"));
}

/* Abort a run whose fence was sent that often without an outcome, and is now in place. */
static void abort_after_fences(size_t sent, struct run_report *report)
{
    static struct plan_step steps[3];
    const struct plan_step made[] = {
        fence_of_a,
        {.kind = DO_DRAIN, .id = "drain.A", .account = "APP", .stream = "A", .is_read = true},
        {.kind = DO_PROMOTE, .id = "promote.A", .account = "APP", .stream = "M"},
    };
    struct journal_step known[3] = {{.state = STEP_UNSURE, .sent = sent}};
    const struct journal_state logged = {.steps = known, .step_count = 3};
    const struct run_options options = {
        .steps = steps, .step_count = 3, .logged = &logged, .is_aborting = true};
    memcpy(steps, made, sizeof(steps));
    for (size_t i = 0; i < 3; i++) {
        known[i].plan = steps[i];
    }
    world = (struct world){.now_ns = NS_PER_S, .is_fenced = {true}, .is_led_on = true};
    run_steps(&options, report);
    assert_false(world.is_fenced[0]);
}

static void a_fence_that_has_arrived_is_undone_unless_it_was_sent_twice(void **state)
{
    struct run_report report;
    (void)state;
    abort_after_fences(1, &report);
    assert_true(world.is_fence_undone);
    assert_non_null(strstr(report.text, "its subjects are restored"));
    abort_after_fences(2, &report);
    assert_false(world.is_fence_undone);
    assert_non_null(strstr(report.text, "can still arrive"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_fence_that_can_still_arrive_stays_in_the_journal),
        cmocka_unit_test(a_fence_that_has_arrived_is_undone_unless_it_was_sent_twice),
        cmocka_unit_test(every_fence_that_can_still_arrive_is_reported),
        cmocka_unit_test(a_server_is_no_stream),
        cmocka_unit_test(a_stream_that_no_write_can_be_tried_on_is_no_obstacle),
        cmocka_unit_test(who_stops_in_mid_switchover_gives_back),
        cmocka_unit_test(whose_successor_has_the_writes_stays_fenced),
        cmocka_unit_test(the_second_one_gets_its_subjects_back_too),
        cmocka_unit_test(who_is_skipped_in_mid_switchover_takes_writes_again),
        cmocka_unit_test(a_fence_that_may_still_come_is_taken_back_behind_it),
        cmocka_unit_test(a_dead_region_stays_fenced),
        cmocka_unit_test(who_is_skipped_does_not_come_home),
        cmocka_unit_test(an_announcement_that_was_forgotten_is_made_again),
        cmocka_unit_test(what_a_leader_made_is_not_refused_by_a_server_without_one),
        cmocka_unit_test(without_any_leader_the_run_is_refused),
        cmocka_unit_test(an_origin_that_lives_keeps_the_limits_of_now),
        cmocka_unit_test(an_unfence_reports_what_holds_now),
        cmocka_unit_test(a_dead_origin_gets_no_limits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
