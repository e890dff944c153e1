/*
 * test_run_lifted.c - an evacuation's fence and drain: an application's create-or-update lifts the fence at any
 * moment, the process dies, or the mirror stalls.
 *
 * The linker gives us the servers, the journal and the clock (CMakeLists.txt). The origins A and B have one
 * replica, which accepts a write whenever it is not fenced. Their mirrors are M and N.
 */
#include "support/cmocka_all.h"

#include <inttypes.h>
#include <limits.h>
#include <string.h>
#include <time.h>

#include "farshore/actions/pair_store.h"
#include "farshore/actions/run.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/formats/stream_info.h"

#define FENCED(name) "{\"subjects\":[\"_FENCED." name ".>\"]}"
#define WILDCARD "{\"subjects\":[\"own.>\"]}"
#define LITERAL "{\"subjects\":[\"own.new\"]}"
#define ORIGIN "{\"region\":\"east\",\"servers\":[\"e1\"],\"replicas\":1}"
#define UPDATES 3 /* by the application, at requests that follow each other */

#define PAIR_STEPS 4

struct pair {
    const char *origin, *mirror, *fenced;
    char mirror_config[512];
    bool is_fenced, is_stalled;
    uint64_t origin_seq, mirror_seq;
    unsigned lag; /* requests until the mirror copies again */
};

static struct {
    int64_t now_ns;
    const char *own; /* the config that the application declares */
    struct pair pairs[2];
    uint64_t drained_seq;
    unsigned requests, first_update, lifts;
    unsigned rejections; /* of the next configs of a mirror */
} world;

static struct pair *const a = &world.pairs[0], *const b = &world.pairs[1];

static bool mirror_has_subjects(const struct pair *pair)
{
    return strstr(pair->mirror_config, "\"own.") != NULL;
}

static bool is_mirroring(const struct pair *pair)
{
    return stream_config_of_text(pair->mirror_config).is_mirror;
}

static void begin_request(struct api_reply *reply)
{
    unsigned at = world.requests++;
    if (at >= world.first_update && at - world.first_update < UPDATES && !mirror_has_subjects(a)) {
        world.lifts += a->is_fenced ? 1 : 0;
        a->is_fenced = false;
    }
    for (struct pair *pair = a; pair <= b; pair++) {
        pair->origin_seq += pair->is_fenced ? 0 : 1;
        pair->lag -= pair->lag > 0 ? 1 : 0;
        if (is_mirroring(pair) && !pair->is_stalled && pair->lag == 0) {
            pair->mirror_seq = pair->origin_seq;
        }
    }
    api_reply_end(reply);
    *reply = (struct api_reply){.outcome = OUTCOME_OK};
    strbuf_init(&reply->body, alloc_heap());
}

/* The pair of the stream that ends the subject. */
static struct pair *find_pair(const char *subject, bool *is_origin)
{
    const char *name = strrchr(subject, '.') + 1;
    struct pair *pair = text_equal(name, b->origin) || text_equal(name, b->mirror) ? b : a;
    *is_origin = text_equal(name, pair->origin);
    return pair;
}

static void put_info(const struct pair *pair, bool is_origin, struct strbuf *out)
{
    const char *origin = pair->is_fenced ? pair->fenced : world.own;
    strbuf_printf(out,
                  "{\"name\":\"%s\",\"config\":%s,\"cluster\":{\"leader\":\"e1\"},"
                  "\"state\":{\"messages\":1,\"bytes\":9,\"first_seq\":1,\"last_seq\":%" PRIu64
                  "}}",
                  is_origin ? pair->origin : pair->mirror, is_origin ? origin : pair->mirror_config,
                  is_origin ? pair->origin_seq : pair->mirror_seq);
}

static void put_names(bool are_fenced, struct strbuf *out)
{
    bool has_a = a->is_fenced == are_fenced, has_b = b->is_fenced == are_fenced;
    strbuf_printf(out, "{\"total\":%d,\"limit\":1024,\"streams\":[%s%s%s]}", has_a + has_b,
                  has_a ? "\"A\"" : "", has_a && has_b ? "," : "", has_b ? "\"B\"" : "");
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,misc-unused-parameters) */
#pragma GCC diagnostic ignored "-Wunused-parameter"
int64_t __wrap_clock_mono_ns(void);
typeof(nanosleep) __wrap_nanosleep;
typeof(api_read) __wrap_api_read;
typeof(api_change) __wrap_api_change;
typeof(journal_outcome) __wrap_journal_outcome;
typeof(journal_end) __wrap_journal_end;
typeof(journal_value) __wrap_journal_value;

int64_t __wrap_clock_mono_ns(void)
{
    return world.now_ns;
}

int __wrap_nanosleep(const struct timespec *time, struct timespec *rest)
{
    world.now_ns += time->tv_sec * NS_PER_S + time->tv_nsec;
    return 0;
}

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    begin_request(reply);
    if (text_equal(request->subject, JS_STREAM_NAMES)) {
        put_names(strstr(request->body, "_FENCED.") != NULL, &reply->body);
    } else if (text_equal(request->subject, SYS_PING_JSZ)) {
        strbuf_put(&reply->body, "{\"server\":{\"name\":\"e1\",\"cluster\":\"east\"},\"data\":{"
                                 "\"meta_cluster\":{\"leader\":\"e1\",\"cluster_size\":1},"
                                 "\"account_details\":[{\"name\":\"APP\",\"id\":\"APP\","
                                 "\"stream_detail\":[");
        put_info(a, true, &reply->body);
        strbuf_put(&reply->body, ",");
        put_info(b, true, &reply->body);
        strbuf_put(&reply->body, "]}]}}\n");
    } else {
        bool is_origin = false;
        const struct pair *pair = find_pair(request->subject, &is_origin);
        put_info(pair, is_origin, &reply->body);
    }
    return ST_OK;
}

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    bool is_origin = false;
    struct pair *pair = find_pair(request->subject, &is_origin);
    begin_request(reply);
    if (is_origin) {
        pair->is_fenced = strstr(request->body, "\"own.") == NULL;
    } else if (!pair->is_fenced && strstr(request->body, "\"own.") != NULL) {
        reply->outcome = OUTCOME_REFUSED;
        reply->code = JS_ERR_SUBJECTS_OVERLAP;
    } else if (world.rejections > 0) {
        world.rejections--;
        reply->outcome = OUTCOME_REFUSED;
        reply->code = JS_ERR_INVALID_CONFIG;
    } else {
        text_copy(pair->mirror_config, sizeof(pair->mirror_config), request->body);
        put_info(pair, false, &reply->body);
    }
    return ST_OK;
}

enum fs_status __wrap_journal_outcome(struct journal *journal, const char *step,
                                      const struct journal_answer *outcome, struct err *err)
{
    return ST_OK;
}

enum fs_status __wrap_journal_end(struct journal *journal, bool is_done, const char *text,
                                  const char *counts, struct err *err)
{
    return ST_OK;
}

enum fs_status __wrap_journal_value(struct journal *journal, const char *step, const char *name,
                                    const char *json, struct err *err)
{
    if (text_equal(name, "drained")) {
        world.drained_seq = json_u64(json_span_text(json), PLAN_SUCCESSOR_SEQ);
    }
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,misc-unused-parameters) */

/* clang-format off */
#define STEPS_OF(name, mirror, drains)                                                             \
    {.kind = DO_FENCE, .id = "fence." name, .account = "APP", .stream = (name), .expect = (name),  \
     .subject = JS_STREAM_UPDATE name, .body = FENCED(name), .undo_body = world.own,               \
     .values = {{PLAN_ORIGIN, ORIGIN}}, .value_count = 1},                                         \
    {.kind = DO_QUIESCE, .id = "quiesce." name, .account = "APP", .stream = (name),                \
     .expect = (mirror), .is_read = true,                                                          \
     .values = {{PLAN_ORIGIN, ORIGIN}, {PLAN_CATCH_UP, "true"}}, .value_count = (drains) ? 2 : 1}, \
    {.kind = DO_FILL, .id = "fill." name, .account = "APP", .stream = (mirror), .expect = (name),  \
     .body = world.own, .values = {{PLAN_ORIGIN, ORIGIN}}, .value_count = 1},                      \
    {.kind = DO_PROMOTE, .id = "promote." name, .account = "APP", .stream = (mirror),              \
     .expect = (mirror), .subject = JS_STREAM_UPDATE mirror, .body = world.own}
/* clang-format on */

static struct run_report report;

static void begin_world(const char *own, unsigned first_update)
{
    memset(&world, 0, sizeof(world));
    world.now_ns = NS_PER_S;
    world.own = own;
    world.first_update = first_update;
    *a = (struct pair){.origin = "A",
                       .mirror = "M",
                       .fenced = FENCED("A"),
                       .mirror_config = "{\"mirror\":{\"name\":\"A\"}}"};
    *b = (struct pair){.origin = "B",
                       .mirror = "N",
                       .fenced = FENCED("B"),
                       .mirror_config = "{\"mirror\":{\"name\":\"B\"}}"};
}

/* Run the steps of the first pairs. With `done`, resume a run whose journal has so many steps as done. */
static void run_pairs(size_t pairs, bool drains, size_t done)
{
    const struct plan_step steps[] = {STEPS_OF("A", "M", drains), STEPS_OF("B", "N", drains)};
    struct journal_step rows[ARRAY_COUNT(steps)];
    for (size_t i = 0; i < ARRAY_COUNT(steps); i++) {
        rows[i] = (struct journal_step){.plan = steps[i],
                                        .state = i < done ? STEP_DONE : STEP_NOT_STARTED,
                                        .sent = i < done && !steps[i].is_read ? 1 : 0};
    }
    const struct journal_state logged = {.steps = rows, .step_count = pairs * PAIR_STEPS};
    const struct run_options options = {.steps = steps,
                                        .step_count = logged.step_count,
                                        .logged = done > 0 ? &logged : NULL,
                                        .max_wait_ns = 10 * NS_PER_S};
    run_steps(&options, &report);
}

static void evacuate(const char *own, bool drains, unsigned first_update)
{
    begin_world(own, first_update);
    run_pairs(1, drains, 0);
    if (report.result != RESULT_DONE) {
        fail_msg("with an update at request %u: %s", first_update, report.text);
    }
    assert_true(a->is_fenced && mirror_has_subjects(a));
}

static void try_every_moment(const char *own, bool drains)
{
    unsigned lifts = 0, first = 0;
    do {
        evacuate(own, drains, first);
        lifts += world.lifts;
        if (drains) {
            assert_int_equal(a->mirror_seq, a->origin_seq);
            assert_int_equal(world.drained_seq, a->origin_seq);
        }
    } while (first++ < world.requests);
    assert_true(lifts > 0);
}

static void a_lifted_fence_is_renewed_at_once(void **state)
{
    (void)state;
    try_every_moment(WILDCARD, false);
    try_every_moment(LITERAL, false);
}

static void a_drained_mirror_gets_the_writes_of_a_lifted_fence(void **state)
{
    (void)state;
    try_every_moment(WILDCARD, true);
    try_every_moment(LITERAL, true);
}

/* The process had drained A, renewed its lifted fence, and died before the second drain. */
static void a_resume_drains_the_writes_of_a_lifted_fence(void **state)
{
    (void)state;
    begin_world(WILDCARD, UINT_MAX);
    a->is_fenced = true;
    a->mirror_seq = 5;
    a->origin_seq = 7;
    a->lag = 20;
    run_pairs(1, true, 2);
    assert_int_equal(report.result, RESULT_DONE);
    assert_int_equal(a->mirror_seq, 7);
    assert_int_equal(world.drained_seq, 7);
}

static void a_stalled_drain_stops_only_its_own_stream_and_lifts_its_fence(void **state)
{
    (void)state;
    begin_world(WILDCARD, UINT_MAX);
    a->is_stalled = true;
    run_pairs(2, true, 0);
    assert_int_equal(report.result, RESULT_STOPPED);
    assert_non_null(strstr(report.text, "A accepts writes again"));
    assert_true(!a->is_fenced && is_mirroring(a));
    assert_true(b->is_fenced && mirror_has_subjects(b) && !is_mirroring(b));
    assert_int_equal(b->mirror_seq, b->origin_seq);
}

/* An application's update, between a step's read and its own update, may have set deny_delete for good. */
static void a_rejected_config_is_read_and_sent_once_more(void **state)
{
    (void)state;
    begin_world(WILDCARD, UINT_MAX);
    world.rejections = 1;
    run_pairs(1, true, 0);
    assert_int_equal(report.result, RESULT_DONE);

    begin_world(WILDCARD, UINT_MAX);
    world.rejections = 3;
    run_pairs(1, true, 0);
    assert_int_equal(report.result, RESULT_STOPPED);
    assert_int_equal(world.rejections, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lifted_fence_is_renewed_at_once),
        cmocka_unit_test(a_drained_mirror_gets_the_writes_of_a_lifted_fence),
        cmocka_unit_test(a_resume_drains_the_writes_of_a_lifted_fence),
        cmocka_unit_test(a_stalled_drain_stops_only_its_own_stream_and_lifts_its_fence),
        cmocka_unit_test(a_rejected_config_is_read_and_sent_once_more),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
