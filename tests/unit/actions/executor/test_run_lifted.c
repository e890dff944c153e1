/*
 * test_run_lifted.c - an application's create-or-update lifts an evacuated origin's fence at any moment.
 *
 * The linker gives us the servers, the journal and the clock (CMakeLists.txt). The origin A has one
 * replica, which accepts a write whenever it is not fenced. Its mirror is M.
 */
#include "support/cmocka_all.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "farshore/actions/pair_store.h"
#include "farshore/actions/run.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_info.h"

#define FENCED "{\"subjects\":[\"_FENCED.A.>\"]}"
#define WILDCARD "{\"subjects\":[\"own.>\"]}"
#define LITERAL "{\"subjects\":[\"own.new\"]}"
#define ORIGIN "{\"region\":\"east\",\"servers\":[\"e1\"],\"replicas\":1}"
#define UPDATES 3 /* by the application, at requests that follow each other */

static struct {
    int64_t now_ns;
    const char *own; /* the config that the application declares */
    char mirror[512];
    bool is_fenced;
    uint64_t origin_seq, mirror_seq, drained_seq;
    unsigned requests, first_update, lifts;
} world;

static bool mirror_has_subjects(void)
{
    return strstr(world.mirror, "\"own.") != NULL;
}

static void begin_request(struct api_reply *reply)
{
    unsigned at = world.requests++;
    if (at >= world.first_update && at < world.first_update + UPDATES && !mirror_has_subjects()) {
        world.lifts += world.is_fenced ? 1 : 0;
        world.is_fenced = false;
    }
    world.origin_seq += world.is_fenced ? 0 : 1;
    if (stream_config_of_text(world.mirror).is_mirror) {
        world.mirror_seq = world.origin_seq;
    }
    api_reply_end(reply);
    *reply = (struct api_reply){.outcome = OUTCOME_OK};
    strbuf_init(&reply->body, alloc_heap());
}

static void put_info(bool is_origin, struct strbuf *out)
{
    const char *origin = world.is_fenced ? FENCED : world.own;
    strbuf_printf(out,
                  "{\"name\":\"%s\",\"config\":%s,\"cluster\":{\"leader\":\"e1\"},"
                  "\"state\":{\"messages\":1,\"bytes\":9,\"first_seq\":1,\"last_seq\":%" PRIu64
                  "}}",
                  is_origin ? "A" : "M", is_origin ? origin : world.mirror,
                  is_origin ? world.origin_seq : world.mirror_seq);
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,misc-unused-parameters) */
#pragma GCC diagnostic ignored "-Wunused-parameter"
int64_t __wrap_clock_mono_ns(void);
__typeof__(nanosleep) __wrap_nanosleep;
__typeof__(api_read) __wrap_api_read;
__typeof__(api_change) __wrap_api_change;
__typeof__(journal_outcome) __wrap_journal_outcome;
__typeof__(journal_end) __wrap_journal_end;
__typeof__(journal_value) __wrap_journal_value;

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
        bool is_listed = (strstr(request->body, "_FENCED.") != NULL) == world.is_fenced;
        strbuf_printf(&reply->body, "{\"total\":1,\"limit\":1024,\"streams\":[%s]}",
                      is_listed ? "\"A\"" : "");
    } else if (text_equal(request->subject, SYS_PING_JSZ)) {
        strbuf_put(&reply->body, "{\"server\":{\"name\":\"e1\",\"cluster\":\"east\"},\"data\":{"
                                 "\"meta_cluster\":{\"leader\":\"e1\",\"cluster_size\":1},"
                                 "\"account_details\":[{\"name\":\"APP\",\"id\":\"APP\","
                                 "\"stream_detail\":[");
        put_info(true, &reply->body);
        strbuf_put(&reply->body, "]}]}}\n");
    } else {
        put_info(text_equal(request->subject, JS_STREAM_INFO "A"), &reply->body);
    }
    return ST_OK;
}

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    begin_request(reply);
    if (text_equal(request->subject, JS_STREAM_UPDATE "A")) {
        world.is_fenced = true;
    } else if (!world.is_fenced && strstr(request->body, "\"own.") != NULL) {
        reply->outcome = OUTCOME_REFUSED;
        reply->code = API_SUBJECTS_OVERLAP;
    } else {
        text_copy(world.mirror, sizeof(world.mirror), request->body);
        put_info(false, &reply->body);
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

static void evacuate(const char *own, bool drains, unsigned first_update)
{
    static struct run_report report;
    const struct plan_step steps[] = {
        {.kind = DO_FENCE,
         .id = "fence.A",
         .account = "APP",
         .stream = "A",
         .expect = "A",
         .subject = JS_STREAM_UPDATE "A",
         .body = FENCED,
         .undo_body = own,
         .values = {{PLAN_ORIGIN, ORIGIN}},
         .value_count = 1},
        {.kind = DO_QUIESCE,
         .id = "quiesce.A",
         .account = "APP",
         .stream = "A",
         .expect = "M",
         .is_read = true,
         .values = {{PLAN_ORIGIN, ORIGIN}, {PLAN_CATCH_UP, "true"}},
         .value_count = drains ? 2 : 1},
        {.kind = DO_FILL,
         .id = "fill.A",
         .account = "APP",
         .stream = "M",
         .expect = "A",
         .body = own,
         .values = {{PLAN_ORIGIN, ORIGIN}},
         .value_count = 1},
        {.kind = DO_PROMOTE,
         .id = "promote.A",
         .account = "APP",
         .stream = "M",
         .expect = "M",
         .subject = JS_STREAM_UPDATE "M",
         .body = own},
    };
    const struct run_options options = {
        .steps = steps, .step_count = ARRAY_COUNT(steps), .max_wait_ns = 10 * NS_PER_S};
    memset(&world, 0, sizeof(world));
    world.now_ns = NS_PER_S;
    world.own = own;
    world.first_update = first_update;
    text_copy(world.mirror, sizeof(world.mirror), "{\"mirror\":{\"name\":\"A\"}}");
    run_steps(&options, &report);
    if (report.result != RESULT_DONE) {
        fail_msg("with an update at request %u: %s", first_update, report.text);
    }
    assert_true(world.is_fenced && mirror_has_subjects());
}

static void try_every_moment(const char *own, bool drains)
{
    unsigned lifts = 0, first = 0;
    do {
        evacuate(own, drains, first);
        lifts += world.lifts;
        if (drains) {
            assert_int_equal(world.mirror_seq, world.origin_seq);
            assert_int_equal(world.drained_seq, world.origin_seq);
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lifted_fence_is_renewed_at_once),
        cmocka_unit_test(a_drained_mirror_gets_the_writes_of_a_lifted_fence),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
