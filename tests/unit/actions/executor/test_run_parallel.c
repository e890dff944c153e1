/*
 * test_run_parallel.c - which steps run at the same time, and what one stream's failure does to the others.
 *
 * The steps need no servers: their guards are the work. Parallel runs with real servers are
 * tests/integration/failover/failover_parallel.py.
 */
#include "support/cmocka_all.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "farshore/actions/run.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"

#define STREAMS ((size_t)12)
#define STEPS (2 * STREAMS + 2) /* the first steps, `keep`, the second steps, the flip */
#define KEEP STREAMS
#define FLIP (STEPS - 1)
#define MIB (INT64_C(1) << 20)

static struct world {
    struct plan_step steps[STEPS];
    struct journal_step known[STEPS];
    char ids[STEPS][16];
    size_t parallel_moves;
    size_t company;         /* the first steps wait until so many run at once */
    bool refuses[STEPS];    /* its guard does */
    bool is_general;        /* for a reason that is not in one stream */
    int64_t bytes[STREAMS]; /* of each stream */
    uint32_t ranks[STREAMS];
    size_t running, most;       /* steps */
    size_t order[STEPS], begun; /* as they began */
    size_t others[STEPS];       /* that were running then */
    int64_t copy_ns;            /* that a CLONE takes */
    bool has_ended[STEPS], is_out_of_order;
    bool is_interrupted; /* during its first step */
    atomic_bool is_stopping;
    char unfinished[512];
    const char *excepted, *skip;
    bool may_clear;      /* the guards' reason */
    char journaled[128]; /* the value that was journaled last */
    size_t journaled_at; /* at this step */
    struct run_report report;
} world;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_journal_outcome(struct journal *journal, const char *step,
                                      const struct journal_answer *outcome, struct err *err);
enum fs_status __wrap_journal_end(struct journal *journal, bool is_done, const char *text,
                                  const char *counts, struct err *err);

enum fs_status __wrap_journal_outcome(struct journal *journal, const char *step,
                                      const struct journal_answer *outcome, struct err *err)
{
    (void)journal, (void)step, (void)outcome, (void)err;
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
                                    const char *json, struct err *err);
enum fs_status __wrap_journal_value(struct journal *journal, const char *step, const char *name,
                                    const char *json, struct err *err)
{
    (void)journal, (void)err;
    (void)snprintf(world.journaled, sizeof(world.journaled), "%s", json);
    while (strcmp(world.steps[world.journaled_at].id, step) != 0) {
        world.journaled_at++;
    }
    world.known[world.journaled_at].values[0] = (struct journal_value){name, world.journaled};
    world.known[world.journaled_at].value_count = 1;
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static enum fs_status judge(void *context, size_t step, bool *is_of_stream, struct err *err)
{
    struct timespec until;
    (void)context;
    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += 20;
    pthread_mutex_lock(&mutex);
    while (world.most < world.company && pthread_cond_timedwait(&changed, &mutex, &until) == 0) {
    }
    pthread_mutex_unlock(&mutex);
    (void)nanosleep(&(struct timespec){0, 2 * NS_PER_MS}, NULL); /* for a step too many to begin */
    if (world.steps[step].kind == DO_CLONE) {
        (void)nanosleep(&(struct timespec){0, world.copy_ns}, NULL);
    }
    world.is_stopping = world.is_interrupted;
    *is_of_stream = !world.is_general;
    return world.refuses[step] ? err_set(err, world.may_clear ? ST_TIMEOUT : ST_REFUSED, "a guard")
                               : ST_OK;
}

static void hear(void *context, const struct run_news *news)
{
    (void)context;
    pthread_mutex_lock(&mutex);
    if (news->has_ended) {
        world.has_ended[news->step] = true;
        world.running--;
    } else {
        bool is_barrier = news->step == KEEP || news->step == FLIP;
        world.is_out_of_order = world.is_out_of_order || (is_barrier && world.running > 0) ||
                                (news->step > KEEP && !world.has_ended[KEEP]);
        world.order[world.begun++] = news->step;
        world.others[news->step] = world.running++;
        world.most = world.running > world.most ? world.running : world.most;
        pthread_cond_broadcast(&changed);
    }
    pthread_mutex_unlock(&mutex);
}

static int64_t bytes_of(void *context, size_t step)
{
    (void)context;
    return world.bytes[step];
}

static uint32_t rank_of(void *context, size_t step)
{
    (void)context;
    return world.ranks[step];
}

static void note_unfinished(void *context, const struct plan_step *step, const char *text)
{
    size_t length = strlen(world.unfinished);
    (void)context, (void)step;
    (void)snprintf(world.unfinished + length, sizeof(world.unfinished) - length, "[%s]", text);
}

/* The kind `keep` has reached its goal without any request. The flip is always refused by its guard. */
static int make_plan(void **state)
{
    (void)state;
    memset(&world, 0, sizeof(world));
    for (size_t i = 0; i < STEPS; i++) {
        (void)snprintf(world.ids[i], sizeof(world.ids[i]), "%s.S%zu", i < KEEP ? "one" : "two",
                       i % (STREAMS + 1));
        world.steps[i] = (struct plan_step){.kind = DO_KEEP, .id = world.ids[i], .account = "APP"};
    }
    world.steps[KEEP].id = "keep";
    world.steps[FLIP] = (struct plan_step){.kind = DO_FLIP, .id = "flip.dns"};
    world.refuses[FLIP] = true;
    return 0;
}

static void run(size_t parallel)
{
    world.known[0].sent = 1; /* so that the run has changed something */
    const struct journal_state story = {.steps = world.known, .step_count = STEPS};
    const struct run_options options = {.steps = world.steps,
                                        .step_count = STEPS,
                                        .logged = &story,
                                        .parallel = parallel,
                                        .parallel_moves = world.parallel_moves,
                                        .excepted = world.excepted,
                                        .skips = &world.skip,
                                        .skip_count = world.skip != NULL ? 1 : 0,
                                        .is_stopping = &world.is_stopping,
                                        .hooks = {.judge = judge,
                                                  .on_progress = hear,
                                                  .bytes = bytes_of,
                                                  .rank = rank_of,
                                                  .unfinished = note_unfinished}};
    run_steps(&options, &world.report);
    assert_false(world.is_out_of_order);
    assert_int_equal(world.report.result, RESULT_STOPPED);
}

static void as_many_streams_run_at_once_as_were_asked_for(void **state)
{
    (void)state;
    world.company = 5;
    run(5);
    assert_int_equal(world.most, 5);
    assert_int_equal(world.begun, STEPS);
    assert_int_equal(world.order[FLIP], FLIP);
}

static void the_lock_moves_together_with_the_state_and_the_journal(void **state)
{
    (void)state;
    for (size_t i = 0; i < 3; i++) {
        world.steps[i].kind = DO_FOLLOW;
        world.refuses[i] = true;
    }
    world.company = 3;
    run(2);
    assert_int_equal(world.most, 3);
    assert_int_equal(world.begun, 3);
}

static void one_worker_keeps_the_order_of_the_plan(void **state)
{
    (void)state;
    run(1);
    assert_int_equal(world.begun, STEPS);
    for (size_t i = 0; i < STEPS; i++) {
        assert_int_equal(world.order[i], i);
    }
}

static void failed_streams_hold_up_only_the_flip_and_are_listed(void **state)
{
    (void)state;
    world.refuses[2] = world.refuses[KEEP + 1 + 7] = true;
    run(4);
    for (size_t i = 0; i < STEPS; i++) {
        assert_int_equal(world.has_ended[i], i != KEEP + 1 + 2 && i != FLIP);
    }
    assert_int_equal(world.report.step, 2);
    assert_string_equal(world.report.text, "one.S2: a guard; also failed: S7; 10 other streams are "
                                           "done; the DNS flip waits for --resume");
    assert_string_equal(world.unfinished, "[one.S2: a guard][two.S7: a guard]");
}

static void a_stop_names_the_streams_that_a_new_plan_leaves_out(void **state)
{
    static const struct {
        const char *excepted, *skip, *except;
        bool is_general, may_clear, is_lasting;
    } rows[] = {
        {.excepted = "", .except = "S2,S7", .is_lasting = true},
        {.excepted = "APP/OLD", .except = "S2,S7,APP/OLD", .is_lasting = true},
        {.excepted = "", .skip = "S2", .except = "S2,S7", .is_lasting = true},
        {.excepted = NULL, .except = "", .is_lasting = true},
        {.excepted = "", .is_general = true, .except = "", .is_lasting = true},
        {.excepted = "", .may_clear = true, .except = ""},
    };
    static struct run_stop stop;
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
        const struct journal_state logged = {.steps = world.known, .step_count = STEPS};
        make_plan(state);
        world.refuses[2] = world.refuses[KEEP + 1 + 7] = true;
        world.excepted = rows[i].excepted;
        world.skip = rows[i].skip;
        world.is_general = rows[i].is_general;
        world.may_clear = rows[i].may_clear;
        run(1);
        assert_string_equal(world.report.stop.except, rows[i].except);
        assert_int_equal(world.report.stop.is_lasting, rows[i].is_lasting);
        run_read_stop(&logged, &stop);
        assert_string_equal(stop.except, rows[i].except);
        assert_int_equal(stop.is_lasting, rows[i].is_lasting);
        world.known[world.journaled_at].state = STEP_DONE;
        run_read_stop(&logged, &stop);
        assert_false(stop.is_lasting);
    }
}

static void a_guard_about_the_region_stops_all_streams(void **state)
{
    (void)state;
    world.refuses[2] = world.is_general = true;
    run(1);
    assert_int_equal(world.begun, 3);
    assert_int_equal(world.report.step, 2);
}

static void a_failed_comparison_stops_all_streams(void **state)
{
    (void)state;
    world.steps[2].values[world.steps[2].value_count++] = (struct plan_value){PLAN_BEFORE, "true"};
    world.refuses[2] = true;
    run(1);
    assert_int_equal(world.begun, 3);
}

static void a_wait_that_is_interrupted_is_no_failure(void **state)
{
    (void)state;
    world.steps[0].kind = DO_VERIFY; /* nobody answers its probe */
    world.steps[0].subject = "$JS.not.a.subject.for.probes";
    world.steps[0].is_read = world.is_interrupted = true;
    run(1);
    assert_string_equal(world.report.text, "interrupted: stopped before one.S0");
    assert_string_equal(world.unfinished, "");
}

/* The first step of each stream is of this kind, and is refused. */
static void copy_all(enum plan_kind kind, int64_t bytes)
{
    for (size_t i = 0; i < STREAMS; i++) {
        world.steps[i].kind = kind;
        world.bytes[i] = bytes;
        world.refuses[i] = true;
    }
}

static void copies_are_bounded_by_their_bytes(void **state)
{
    static const struct {
        enum plan_kind kind;
        int64_t bytes;
        size_t at_once;
    } rows[] = {{DO_SNAPSHOT, MIB, STREAMS},
                {DO_SNAPSHOT, 50 * MIB, 5},
                {DO_CLONE, 9000 * MIB, 2},
                {DO_COPY, -1, STREAMS},
                {DO_MOVE, 0, 1}};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        (void)make_plan(state);
        copy_all(rows[i].kind, rows[i].bytes);
        world.company = rows[i].at_once;
        run(RUN_PARALLEL_DEFAULT);
        assert_int_equal(world.most, rows[i].at_once);
        assert_int_equal(world.begun, STREAMS);
    }
}

static void moves_are_bounded_by_their_limit_and_bytes_and_not_by_the_workers(void **state)
{
    static const struct {
        size_t limit;
        int64_t bytes;
        size_t at_once;
    } rows[] = {{256, MIB, STREAMS}, {5, MIB, 5}, {1, MIB, 1}, {256, 60 * MIB, 4}, {256, -1, 3}};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        (void)make_plan(state);
        copy_all(DO_MOVE, rows[i].bytes);
        world.parallel_moves = rows[i].limit;
        world.company = rows[i].at_once;
        run(3);
        assert_int_equal(world.most, rows[i].at_once);
        assert_int_equal(world.begun, STREAMS);
    }
}

/* Each origin has moved, and its mirror's move is refused. */
static void a_stream_that_stops_halfway_keeps_its_place_in_the_limit(void **state)
{
    (void)state;
    copy_all(DO_MOVE, MIB);
    for (size_t i = 0; i < STREAMS; i += 2) {
        world.steps[i + 1].id = world.ids[KEEP + 1 + i];
        world.known[i] = (struct journal_step){.plan = world.steps[i], .state = STEP_DONE};
    }
    world.parallel_moves = 2;
    run(RUN_PARALLEL_DEFAULT);
    for (size_t i = 1; i < STREAMS; i += 2) {
        assert_int_equal(world.has_ended[i], i <= 3);
    }
}

static void small_copies_do_not_wait_for_large_ones(void **state)
{
    (void)state;
    copy_all(DO_CLONE, MIB);
    world.bytes[0] = world.bytes[1] = world.bytes[2] = 9000 * MIB;
    world.bytes[3] = 73 * MIB;
    for (size_t i = 3; i < STREAMS; i++) {
        world.ranks[i] = 1;
    }
    world.company = STREAMS - 1;
    run(RUN_PARALLEL_DEFAULT);
    assert_int_equal(world.order[STREAMS - 1], 2);
}

static void an_evacuation_swaps_no_name_among_many_copies(void **state)
{
    (void)state;
    copy_all(DO_CLONE, MIB);
    world.bytes[0] = world.bytes[1] = world.bytes[2] = world.bytes[3] = 50 * MIB;
    world.copy_ns = 300 * NS_PER_MS;
    world.steps[KEEP - 2] = (struct plan_step){.kind = DO_KEEP,
                                               .id = "erase.X",
                                               .stream = "X",
                                               .values = {{PLAN_ORIGIN, "{}"}},
                                               .value_count = 1};
    world.steps[KEEP - 1] = (struct plan_step){
        .kind = DO_FENCE, .id = "fence.X", .values = {{PLAN_INTERIM, "\"X\""}}, .value_count = 1};
    world.refuses[KEEP - 2] = false;
    for (size_t i = 4; i < KEEP - 2; i++) {
        world.steps[i].kind = DO_KEEP;
    }
    world.company = STREAMS - 1;
    run(RUN_PARALLEL_DEFAULT);
    assert_true(world.has_ended[KEEP - 1]);
    assert_in_range(world.others[KEEP - 1], 0, 2);
}

/* Two large copies begin together, in either order. */
static void smaller_copies_of_one_priority_go_first(void **state)
{
    static const struct {
        size_t listed; /* streams with a priority */
        size_t first, second;
    } rows[] = {{0, STREAMS - 2, STREAMS - 1}, {3, 1, 2}};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        (void)make_plan(state);
        copy_all(DO_CLONE, 0);
        for (size_t k = 0; k < STREAMS; k++) {
            world.bytes[k] = (9000 - (int64_t)k) * MIB;
            world.ranks[k] = k < rows[i].listed ? 0 : 1;
        }
        world.company = 2;
        run(RUN_PARALLEL_DEFAULT);
        bool is_swapped = world.order[0] > world.order[1];
        assert_int_equal(world.order[is_swapped ? 1 : 0], rows[i].first);
        assert_int_equal(world.order[is_swapped ? 0 : 1], rows[i].second);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(as_many_streams_run_at_once_as_were_asked_for, make_plan),
        cmocka_unit_test_setup(the_lock_moves_together_with_the_state_and_the_journal, make_plan),
        cmocka_unit_test_setup(one_worker_keeps_the_order_of_the_plan, make_plan),
        cmocka_unit_test_setup(failed_streams_hold_up_only_the_flip_and_are_listed, make_plan),
        cmocka_unit_test(a_stop_names_the_streams_that_a_new_plan_leaves_out),
        cmocka_unit_test_setup(a_guard_about_the_region_stops_all_streams, make_plan),
        cmocka_unit_test_setup(a_failed_comparison_stops_all_streams, make_plan),
        cmocka_unit_test_setup(a_wait_that_is_interrupted_is_no_failure, make_plan),
        cmocka_unit_test(moves_are_bounded_by_their_limit_and_bytes_and_not_by_the_workers),
        cmocka_unit_test_setup(a_stream_that_stops_halfway_keeps_its_place_in_the_limit, make_plan),
        cmocka_unit_test(copies_are_bounded_by_their_bytes),
        cmocka_unit_test_setup(small_copies_do_not_wait_for_large_ones, make_plan),
        cmocka_unit_test_setup(an_evacuation_swaps_no_name_among_many_copies, make_plan),
        cmocka_unit_test(smaller_copies_of_one_priority_go_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
