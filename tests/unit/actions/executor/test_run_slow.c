/*
 * test_run_slow.c - the last steps of a planned move, on slow servers and with a stalled mirror.
 *
 * The servers and the clock are doubles, since the waits take minutes. With real servers:
 * tests/integration/keep_names/moved_mirrors.py and tests/bench/move_times.py.
 */
#include "support/cmocka_all.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "farshore/actions/run.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/formats/move_copy.h"
#include "farshore/core/plan/plan_relieve.h"
#include "farshore/core/plan/relocate.h"

#define COPY "FARSHORE_COPY_rg1_ORDERS"

static struct world {
    int64_t now_ns;
    int64_t stretch;       /* of the waits; 0 is 1 */
    int64_t silent_s;      /* no read is answered until then */
    int64_t lockless_s;    /* the lock cannot be renewed until then */
    int64_t stalled_s;     /* the mirror has no contact until then */
    int step_downs_needed; /* or until it has had so many; 0: none helps */
    int missing;           /* messages, while it is stalled */
    int replicas;          /* of the mirror */
    bool are_step_downs_unanswered;
    bool loses_mirror; /* once the temporary one is deleted */
    int step_downs, consumer_step_downs, deletes;
} world;

static struct run_report report;
static atomic_bool is_stopping; /* the operator interrupts the run once a move is requested */
static enum outcome last_outcome;

static bool is_stalled(void)
{
    bool is_woken = world.step_downs_needed > 0 && world.step_downs >= world.step_downs_needed;
    return world.now_ns < world.stalled_s * NS_PER_S && !is_woken;
}

static void put_mirror(struct strbuf *out)
{
    strbuf_printf(out,
                  "{\"config\":{\"mirror\":{\"name\":\"ORDERS\"},\"num_replicas\":%d},"
                  "\"state\":{\"messages\":5,\"bytes\":90,\"first_seq\":1,\"last_seq\":%d},"
                  "\"mirror\":{\"lag\":0,\"active\":%" PRId64 "},"
                  "\"cluster\":{\"name\":\"rg1\",\"leader\":\"%s\"}}",
                  world.replicas, 9 - (is_stalled() ? world.missing : 0),
                  is_stalled() ? world.now_ns : NS_PER_MS, world.step_downs > 0 ? "b" : "a");
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
int __wrap_nanosleep(const struct timespec *time, struct timespec *rest);
typeof(api_stretch) __wrap_api_stretch;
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
    (void)rest;
    world.now_ns += time->tv_sec * NS_PER_S + time->tv_nsec;
    return 0;
}

int64_t __wrap_api_stretch(const struct api *api, int64_t wait_ns)
{
    (void)api;
    return world.stretch > 0 ? world.stretch * wait_ns : wait_ns;
}

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api, (void)err;
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    if (world.now_ns < world.silent_s * NS_PER_S) {
        reply->outcome = OUTCOME_UNKNOWN;
    } else if (request->is_gathered) {
        strbuf_put(&reply->body, "{\"server\":{\"name\":\"b\",\"cluster\":\"rg2\"},"
                                 "\"data\":{\"config\":{\"max_storage\":9000000}}}\n");
    } else if (strstr(request->subject, "NAMES") != NULL) {
        strbuf_put(&reply->body, "{\"total\":1,\"limit\":1024,\"streams\":[\"" COPY "\"]}");
    } else if (strstr(request->subject, "CONSUMER.LIST") != NULL) {
        strbuf_put(&reply->body, world.consumer_step_downs == 0
                                     ? "{\"total\":1,\"missing\":[\"reader\"]}"
                                     : "{\"total\":1,\"consumers\":[{\"name\":\"reader\","
                                       "\"cluster\":{\"leader\":\"b\",\"replicas\":[]}}]}");
    } else if (strstr(request->subject, "MSG.GET") != NULL) {
        strbuf_put(&reply->body, "{\"message\":{\"seq\":9,\"time\":\"2026-11-23T03:12:40Z\"}}");
    } else if (strcmp(request->subject, "$JS.API.STREAM.INFO.ORDERS") == 0) {
        strbuf_put(&reply->body,
                   "{\"state\":{\"messages\":9,\"bytes\":90,\"first_seq\":1,\"last_seq\":9}}");
    } else if (world.loses_mirror && world.deletes > 0) {
        reply->outcome = OUTCOME_REFUSED;
        reply->code = JS_ERR_NO_STREAM;
    } else {
        put_mirror(&reply->body);
    }
    return ST_OK;
}

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    bool is_step_down = strstr(request->subject, "STEPDOWN.ORDERS_MIRROR") != NULL;
    (void)api, (void)right;
    if (world.now_ns < world.lockless_s * NS_PER_S) {
        return err_set(err, ST_TIMEOUT, "cannot write to the lock bucket");
    }
    if (strstr(request->subject, "STREAM.UPDATE.MOVED") != NULL) {
        is_stopping = true;
        reply->outcome = OUTCOME_OK;
        return ST_OK;
    }
    if (strstr(request->subject, "CONSUMER.LEADER.STEPDOWN.ORDERS_MIRROR.reader") != NULL) {
        world.consumer_step_downs++;
        reply->outcome = OUTCOME_OK;
        return ST_OK;
    }
    assert_true(is_step_down || strstr(request->subject, "DELETE." COPY) != NULL);
    world.step_downs += is_step_down ? 1 : 0;
    world.deletes += is_step_down ? 0 : 1;
    reply->outcome = is_step_down && world.are_step_downs_unanswered ? OUTCOME_UNKNOWN : OUTCOME_OK;
    return ST_OK;
}

enum fs_status __wrap_journal_outcome(struct journal *journal, const char *step,
                                      const struct journal_answer *outcome, struct err *err)
{
    (void)journal, (void)step, (void)err;
    last_outcome = outcome->outcome;
    return ST_OK;
}

enum fs_status __wrap_journal_end(struct journal *journal, bool is_done, const char *text,
                                  const char *counts, struct err *err)
{
    (void)counts;
    (void)journal, (void)is_done, (void)text, (void)err;
    return ST_OK;
}

enum fs_status __wrap_journal_value(struct journal *journal, const char *step, const char *name,
                                    const char *json, struct err *err)
{
    (void)journal, (void)step, (void)name, (void)json, (void)err;
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static const struct plan_step steps[] = {
    {.kind = DO_NUDGE,
     .id = "nudge.ORDERS",
     .account = "APP",
     .stream = "ORDERS_MIRROR",
     .subject = "$JS.API.STREAM.LEADER.STEPDOWN.ORDERS_MIRROR",
     .values = {{PLAN_ALWAYS, "true"}},
     .value_count = 1},
    {.kind = DO_MOVE,
     .id = "move-mirror.ORDERS",
     .account = "APP",
     .stream = "ORDERS_MIRROR",
     .expect = "rg1",
     .values = {{RELOCATE_APART_FROM, "\"ORDERS\""}},
     .value_count = 1},
    {.kind = DO_END_COPY,
     .id = "end-copy.ORDERS",
     .account = "APP",
     .stream = COPY,
     .expect = "ORDERS",
     .subject = "$JS.API.STREAM.DELETE." COPY,
     .values = {{MOVE_COPY_MIRROR, "\"ORDERS_MIRROR\""}, {MOVE_COPY_MIRROR_IN, "\"rg1\""}},
     .value_count = 2},
    {.kind = DO_AWAIT_MIRRORS, .id = "await-mirrors"},
};

/* Returns the seconds that the run took. */
static int64_t run_in(struct world servers)
{
    world = servers;
    world.now_ns = NS_PER_MS;
    run_steps(&(struct run_options){.steps = steps,
                                    .step_count = ARRAY_COUNT(steps),
                                    .max_wait_ns = 75 * NS_PER_S},
              &report);
    return world.now_ns / NS_PER_S;
}

static void assert_done(int step_downs)
{
    assert_string_equal(report.text, "every step is done");
    assert_int_equal(report.result, RESULT_DONE);
    assert_int_equal(world.step_downs, step_downs);
    assert_int_equal(world.deletes, 1);
}

static void only_slow_servers_are_read_for_longer(void **state)
{
    (void)state;
    (void)run_in((struct world){.silent_s = 200, .stretch = 4});
    assert_done(1);
    (void)run_in((struct world){.silent_s = 200});
    assert_int_equal(report.result, RESULT_STOPPED);
}

static void an_unanswered_step_down_is_not_repeated_and_stops_nothing(void **state)
{
    (void)state;
    (void)run_in((struct world){.replicas = 3, .are_step_downs_unanswered = true});
    assert_done(1);
}

static void a_replicated_mirror_is_woken_until_it_follows(void **state)
{
    (void)state;
    for (int missing = 0; missing < 2; missing++) {
        (void)run_in((struct world){
            .replicas = 3, .stalled_s = 999, .step_downs_needed = 3, .missing = missing});
        assert_done(3);
    }
}

static void a_mirror_with_one_replica_is_awaited(void **state)
{
    (void)state;
    assert_int_equal(run_in((struct world){.replicas = 1, .stalled_s = 14}), 14);
    assert_done(1);
}

static void after_a_minute_the_run_is_done_and_names_the_mirror(void **state)
{
    (void)state;
    assert_int_equal(run_in((struct world){.replicas = 1, .stalled_s = 999}), 60);
    assert_int_equal(report.result, RESULT_DONE);
    assert_non_null(strstr(report.text, "; APP/ORDERS_MIRROR DOES NOT FOLLOW its origin"));
}

static void the_temporary_mirror_stays_while_the_permanent_one_lacks_messages(void **state)
{
    (void)state;
    (void)run_in((struct world){.replicas = 1, .stalled_s = 999, .missing = 1});
    assert_int_equal(report.result, RESULT_DONE);
    assert_int_equal(world.deletes, 0);
    assert_non_null(strstr(report.text, COPY " IS KEPT"));
}

static void a_deleted_mirror_is_named_without_that_wait(void **state)
{
    (void)state;
    assert_int_equal(run_in((struct world){.loses_mirror = true}), 3);
    assert_non_null(strstr(report.text, "APP/ORDERS_MIRROR (deleted)"));
}

static void a_move_that_is_interrupted_after_its_request_is_not_refused(void **state)
{
    const struct plan_step move = {.kind = DO_MOVE,
                                   .id = "move.MOVED",
                                   .account = "APP",
                                   .stream = "MOVED",
                                   .expect = "rg2",
                                   .subject = "$JS.API.STREAM.UPDATE.MOVED",
                                   .body = "{\"placement\":{\"cluster\":\"rg2\"}}"};
    (void)state;
    world = (struct world){.now_ns = NS_PER_MS, .replicas = 1};
    run_steps(&(struct run_options){.steps = &move, .step_count = 1, .is_stopping = &is_stopping},
              &report);
    assert_non_null(strstr(report.text, "The servers continue the move"));
    assert_int_equal(last_outcome, OUTCOME_UNKNOWN);
}

static void a_relief_waits_for_a_lock_that_the_slow_server_leads(void **state)
{
    const struct plan_step relief = {.kind = DO_RELIEVE,
                                     .id = "relieve.APP/ORDERS_MIRROR",
                                     .account = "APP",
                                     .stream = "ORDERS_MIRROR",
                                     .subject = "$JS.API.STREAM.LEADER.STEPDOWN.ORDERS_MIRROR",
                                     .values = {{PLAN_RELIEVED, "\"a\""}},
                                     .value_count = 1};
    (void)state;
    world = (struct world){.now_ns = NS_PER_MS, .replicas = 3, .lockless_s = 12};
    run_steps(
        &(struct run_options){.steps = &relief, .step_count = 1, .max_wait_ns = 75 * NS_PER_S},
        &report);
    assert_int_equal(report.result, RESULT_DONE);
    assert_int_equal(world.step_downs, 1);
}

static void a_relief_steps_down_a_consumer_whose_leader_does_not_respond(void **state)
{
    const struct plan_step relief = {.kind = DO_RELIEVE,
                                     .id = "relieve-consumers.APP/ORDERS_MIRROR",
                                     .account = "APP",
                                     .stream = "ORDERS_MIRROR",
                                     .subject = "$JS.API.CONSUMER.LEADER.STEPDOWN.ORDERS_MIRROR.*",
                                     .values = {{PLAN_RELIEVED, "\"a\""}},
                                     .value_count = 1};
    (void)state;
    world = (struct world){.now_ns = NS_PER_MS, .replicas = 3};
    run_steps(&(struct run_options){.steps = &relief, .step_count = 1}, &report);
    assert_int_equal(report.result, RESULT_DONE);
    assert_int_equal(world.consumer_step_downs, 1);
}

/* A slow server answers in order, and falls further behind with each minute. */
static void a_relief_sends_the_consumers_step_downs_with_their_streams(void **state)
{
    const struct plan_step relief = {
        .kind = DO_RELIEVE,
        .id = "relieve.APP/ORDERS_MIRROR",
        .account = "APP",
        .stream = "ORDERS_MIRROR",
        .subject = "$JS.API.STREAM.LEADER.STEPDOWN.ORDERS_MIRROR",
        .values = {{PLAN_RELIEVED, "\"a\""}, {PLAN_WITH_CONSUMERS, "true"}},
        .value_count = 2};
    (void)state;
    world = (struct world){.now_ns = NS_PER_MS, .replicas = 3};
    run_steps(&(struct run_options){.steps = &relief, .step_count = 1}, &report);
    assert_int_equal(report.result, RESULT_DONE);
    assert_int_equal(world.step_downs, 1);
    assert_int_equal(world.consumer_step_downs, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_slow_servers_are_read_for_longer),
        cmocka_unit_test(a_move_that_is_interrupted_after_its_request_is_not_refused),
        cmocka_unit_test(an_unanswered_step_down_is_not_repeated_and_stops_nothing),
        cmocka_unit_test(a_replicated_mirror_is_woken_until_it_follows),
        cmocka_unit_test(a_mirror_with_one_replica_is_awaited),
        cmocka_unit_test(after_a_minute_the_run_is_done_and_names_the_mirror),
        cmocka_unit_test(the_temporary_mirror_stays_while_the_permanent_one_lacks_messages),
        cmocka_unit_test(a_deleted_mirror_is_named_without_that_wait),
        cmocka_unit_test(a_relief_waits_for_a_lock_that_the_slow_server_leads),
        cmocka_unit_test(a_relief_steps_down_a_consumer_whose_leader_does_not_respond),
        cmocka_unit_test(a_relief_sends_the_consumers_step_downs_with_their_streams),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
