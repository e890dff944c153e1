/*
 * test_run_postponed.c - a run goes on after a consumer that cannot be created.
 *
 * The linker gives us the requests, the journal and the clock (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <string.h>
#include <time.h>

#include "farshore/actions/run.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/js_errors.h"

static struct world {
    int64_t now_ns;
    int64_t code;   /* with which the consumers named "bad…" are refused; 0: they never appear */
    size_t guarded; /* the step that a guard refuses; 0 none */
    bool is_ended;  /* the journal */
    char created[8][128];
    size_t created_count;
    char begun[512]; /* the ids of the steps that were begun */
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

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api;
    (void)err;
    bool exists = strstr(request->subject, "STREAM.INFO") != NULL;
    for (size_t i = 0; i < world.created_count; i++) {
        exists = exists || strcmp(world.created[i], strrchr(request->subject, '.')) == 0;
    }
    api_reply_end(reply);
    *reply = (struct api_reply){.outcome = exists ? OUTCOME_OK : OUTCOME_REFUSED,
                                .code = exists ? 0 : 10014};
    strbuf_init(&reply->body, alloc_heap());
    strbuf_put(&reply->body, "{\"config\":{\"a\":1},\"state\":{\"messages\":0,\"bytes\":0,"
                             "\"first_seq\":0,\"last_seq\":0}}");
    return ST_OK;
}

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    (void)api;
    (void)right;
    (void)err;
    api_reply_end(reply);
    *reply = (struct api_reply){.outcome = OUTCOME_OK};
    if (strstr(request->subject, ".bad") == NULL) {
        strcpy(world.created[world.created_count++], strrchr(request->subject, '.'));
    } else {
        *reply = (struct api_reply){.outcome = world.code != 0 ? OUTCOME_REFUSED : OUTCOME_UNKNOWN,
                                    .code = world.code,
                                    .text = "over the limit"};
    }
    return ST_OK;
}

enum fs_status __wrap_journal_outcome(struct journal *journal, const char *step,
                                      const struct journal_answer *outcome, struct err *err)
{
    (void)journal;
    (void)outcome;
    (void)err;
    strcat(strcat(world.begun, world.begun[0] != '\0' ? " " : ""), step);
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
    world.is_ended = true;
    return ST_OK;
}

enum fs_status __wrap_journal_value(struct journal *journal, const char *step, const char *name,
                                    const char *json, struct err *err);
enum fs_status __wrap_journal_value(struct journal *journal, const char *step, const char *name,
                                    const char *json, struct err *err)
{
    (void)journal, (void)step, (void)name, (void)json, (void)err;
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static enum fs_status judge(void *context, size_t step, bool *is_of_stream, struct err *err)
{
    *is_of_stream = false;
    (void)context;
    return step > 0 && step == world.guarded ? err_set(err, ST_REFUSED, "a guard") : ST_OK;
}

#define STEP(of_kind, name, ...)                                                                   \
    {.kind = (of_kind),                                                                            \
     .id = name,                                                                                   \
     .account = "APP",                                                                             \
     .stream = "S",                                                                                \
     .consumer = name,                                                                             \
     .subject = "create." name,                                                                    \
     .body = "{\"config\":{\"durable_name\":\"" name "\"}}",                                       \
     .values = {__VA_ARGS__},                                                                      \
     .value_count = 1}
#define CONSUMER(name) STEP(DO_CONSUMER, name, {"start_seq", "1"})
#define OF_INTERIM(kind, name, interim) STEP(kind, name, {PLAN_INTERIM, "\"" interim "\""})
/* It stands for the DNS flip: a step that is no consumer's, and that needs only a reply. */
#define LATER STEP(DO_PROVE, "later", {"config", "{}"})

static struct run_report report;

static void run(const struct plan_step *steps, size_t count, int64_t code, size_t guarded)
{
    const struct run_options options = {
        .steps = steps, .step_count = count, .hooks = {.judge = judge}};
    world = (struct world){.now_ns = NS_PER_S, .code = code, .guarded = guarded};
    run_steps(&options, &report);
    assert_int_equal(report.result, RESULT_STOPPED);
    assert_false(world.is_ended);
}

#define RUN(steps, code, guarded)                                                                  \
    run((steps), sizeof(steps) / sizeof((steps)[0]), (code), (guarded))

static void the_later_steps_are_run_and_the_consumer_is_named(void **state)
{
    (void)state;
    static const struct plan_step steps[] = {CONSUMER("good"), CONSUMER("bad"), CONSUMER("next"),
                                             LATER};
    RUN(steps, 10121, 0);
    assert_string_equal(world.begun, "good bad next later");
    assert_int_equal(report.step, 1);
    assert_non_null(strstr(report.text, "every step is done except bad."));
    assert_non_null(strstr(report.text, "over the limit"));
}

static void a_guard_or_a_lost_quorum_still_stops_the_run(void **state)
{
    (void)state;
    static const struct plan_step steps[] = {CONSUMER("good"), CONSUMER("bad"), LATER};
    RUN(steps, 10121, 1);
    assert_string_equal(world.begun, "good bad");
    RUN(steps, JS_ERR_NO_META_LEADER, 0);
    assert_string_equal(world.begun, "good bad");
}

static void after_three_timeouts_no_other_consumer_delays_the_run(void **state)
{
    (void)state;
    static const struct plan_step steps[] = {CONSUMER("bad1"), CONSUMER("bad2"), CONSUMER("bad3"),
                                             CONSUMER("bad4"), LATER};
    RUN(steps, 0, 0);
    assert_string_equal(world.begun, "bad1 bad2 bad3 later");
    assert_non_null(strstr(report.text, "except bad1 and 3 more."));
}

static void a_reclaimed_stream_is_not_finished_without_its_consumer(void **state)
{
    (void)state;
    static const struct plan_step steps[] = {
        OF_INTERIM(DO_ADOPT, "bad", "M"), OF_INTERIM(DO_ADOPT, "good", "M"),
        OF_INTERIM(DO_CONFIGURE, "configure", "M"), OF_INTERIM(DO_PROVE, "other", "N"),
        OF_INTERIM(DO_REMOVE, "remove", "M")};
    RUN(steps, 10121, 0);
    assert_string_equal(world.begun, "bad good other");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_later_steps_are_run_and_the_consumer_is_named),
        cmocka_unit_test(a_guard_or_a_lost_quorum_still_stops_the_run),
        cmocka_unit_test(after_three_timeouts_no_other_consumer_delays_the_run),
        cmocka_unit_test(a_reclaimed_stream_is_not_finished_without_its_consumer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
