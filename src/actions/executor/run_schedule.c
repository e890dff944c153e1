/*
 * run_schedule.c - run the batches of a plan on several threads.
 *
 * How:   a free worker takes the first batch of the stage whose lane is idle, and whose data fits
 *        alongside the copies in progress. With one worker, that is the plan's own order.
 * Rules: a failing stream stops only its own lane. Any other failure halts the run: batches in
 *        progress continue while their guards hold, and no new one starts. Either way, each lane
 *        that stops between a fence and a promotion is rolled back. DNS also waits for the
 *        Kubernetes steps (run_kube.c). Stream steps that follow DNS in the plan then run first,
 *        because pods that name their streams become Ready only after the reclaim.
 * See:   run_graph.h; docs/OPERATIONS.md "Parallel steps";
 *        tests/unit/actions/executor/test_run_parallel.c
 */
#include <stdlib.h>
#include <string.h>

#include "executor.h"
#include "farshore/base/thread.h"

#define MIB (INT64_C(1) << 20)
#define IN_FLIGHT_BYTES (256 * MIB)
/* Caps a stream's weight, so that two large copies still leave space for small ones. */
#define LARGE_BYTES (96 * MIB)
/* By default only one stream moves at a time: it loses its quorum if either region fails. */
#define MOVE_BYTES (IN_FLIGHT_BYTES - LARGE_BYTES)
#define TIMEOUTS_LEAST 3 /* halt after this many, or one per worker if that is more */
/* A reclaim of more data would delay DNS for longer than pods take to start, so it waits for the flip. */
#define QUICK_RECLAIM_BYTES (1024 * MIB)

struct batch_state {
    bool is_begun, is_over;
    bool is_deferred; /* a cutover step that runs after all other stages */
    int64_t bytes;
};

/* Guarded by exec->mutex. */
struct stage {
    struct executor *exec;
    pthread_cond_t changed;
    struct batch_state *states; /* of all batches of the plan */
    size_t next, end;           /* the first batch that has not begun, and the stage's end */
    int64_t bytes;              /* of the batches in progress */
};

/* ---- one batch ---- */

static struct run_lane *lane_of(const struct executor *exec, size_t index)
{
    return &exec->lanes[exec->graph.nodes[index].lane];
}

static void leave_lane(struct executor *exec, size_t index, bool was_sent)
{
    struct run_lane *lane = lane_of(exec, index);
    char note[ERR_TEXT_BYTES] = "";
    lane->stopped = index;
    lane->rollback = run_give_back(exec, index, was_sent, note);
    lane->note = note[0] != '\0' ? strdup(note) : NULL;
}

static void leave_unstarted(struct executor *exec, size_t index)
{
    const struct journal_state *logged = exec->options->logged;
    if (lane_of(exec, index)->stopped == RUN_NONE) {
        leave_lane(exec, index, logged != NULL && logged->steps[index].state == STEP_UNSURE);
    }
}

static void fail_lane(struct executor *exec, size_t index, const struct run_step_result *result)
{
    struct run_lane *lane = lane_of(exec, index);
    size_t workers = exec->options->parallel;
    bool is_of_run = exec->graph.nodes[index].lane == RUN_LANE;
    lane->has_failed = true;
    lane->reason = strdup(result->text);
    pthread_mutex_lock(&exec->mutex);
    exec->failed_lanes += is_of_run ? 0 : 1;
    exec->timeouts += result->end == STEP_END_STREAM_TIMED_OUT ? 1 : 0;
    if (exec->halted == RUN_NONE &&
        (is_of_run || result->end == STEP_END_RUN_FAILED ||
         run_is_precondition(&exec->options->steps[index]) ||
         exec->timeouts >= (workers > TIMEOUTS_LEAST ? workers : TIMEOUTS_LEAST))) {
        exec->halted = index;
    }
    pthread_mutex_unlock(&exec->mutex);
    leave_lane(exec, index, result->was_sent);
}

/* Hold the mutex. True if this run-wide step must be left out because streams failed. */
static bool lacks_streams(struct executor *exec, size_t index)
{
    enum plan_kind kind = exec->options->steps[index].kind;
    if (exec->graph.nodes[index].lane != RUN_LANE || exec->failed_lanes == 0) {
        return false;
    }
    exec->has_left_dns = exec->has_left_dns || step_kind_has(kind, STEP_CHANGES_DNS);
    return step_kind_has(kind, STEP_AFTER_STREAMS) ||
           run_is_cutover(&exec->options->steps[index]) ||
           exec->failed_lanes == exec->graph.lane_count - 1;
}

/* Under the mutex. Is it a DNS or custom step that must wait for a Kubernetes step? */
static bool lacks_kubernetes(struct executor *exec, size_t index)
{
    const struct plan_step *step = &exec->options->steps[index];
    bool is_held =
        run_is_cutover(step) && !exec->options->is_aborting && run_kube_holds_dns(exec, index);
    exec->has_left_dns =
        exec->has_left_dns || (is_held && step_kind_has(step->kind, STEP_CHANGES_DNS));
    return is_held;
}

/* True if the step is left out without stopping its lane. */
static bool is_passed_over(struct executor *exec, size_t index)
{
    pthread_mutex_lock(&exec->mutex);
    bool is_it = lacks_streams(exec, index) || lacks_kubernetes(exec, index) ||
                 run_is_postponed(exec, index);
    pthread_mutex_unlock(&exec->mutex);
    return is_it;
}

static void skip(struct executor *exec, size_t index)
{
    pthread_mutex_lock(&exec->mutex);
    exec->skipped++;
    pthread_mutex_unlock(&exec->mutex);
    if (exec->graph.nodes[index].lane != RUN_LANE) {
        leave_unstarted(exec, index);
    }
}

/* The steps after a KICK delete streams, which would end the subscriptions of their clients. */
static void note_left_out(struct executor *exec, size_t index)
{
    if (exec->options->steps[index].kind == DO_KICK) {
        exec->has_left_clients = true;
    }
}

static void run_batch(struct executor *exec, const struct run_batch *batch, bool is_halted)
{
    const struct run_options *options = exec->options;
    for (size_t i = batch->first; i < batch->end; i++) {
        if (run_is_done(options, i)) {
            continue;
        }
        if (run_is_skipped(options, i)) {
            skip(exec, i);
            note_left_out(exec, i);
        } else if (is_passed_over(exec, i) || lane_of(exec, i)->stopped != RUN_NONE) {
            note_left_out(exec, i);
        } else if (is_halted || exec->has_left_clients || options->is_aborting ||
                   run_is_stopping(exec)) {
            leave_unstarted(exec, i);
        } else {
            struct run_step_result result;
            run_step(exec, i, &result);
            lane_of(exec, i)->has_sent = lane_of(exec, i)->has_sent || result.was_sent;
            if (result.end == STEP_END_INTERRUPTED) {
                leave_lane(exec, i, result.was_sent);
            } else if (result.end != STEP_END_OK) {
                fail_lane(exec, i, &result);
            }
        }
    }
}

/* ---- one stage ---- */

static int64_t move_bytes(const struct run_options *options)
{
    return options->parallel_moves > 1 ? IN_FLIGHT_BYTES / (int64_t)options->parallel_moves
                                       : MOVE_BYTES;
}

/* The share of IN_FLIGHT_BYTES that the batch holds from its first step to its last. */
static int64_t weigh(const struct executor *exec, const struct run_batch *batch)
{
    const struct run_options *options = exec->options;
    const struct run_hooks *hooks = &options->hooks;
    int64_t most = 0;
    bool is_asked = false;
    for (size_t i = batch->first; i < batch->end; i++) {
        enum plan_kind kind = options->steps[i].kind;
        if (!step_kind_has(kind, STEP_COPIES_DATA) || run_is_done(options, i)) {
            continue;
        }
        if (!is_asked) {
            int64_t bytes = hooks->bytes != NULL ? hooks->bytes(hooks->context, i) : -1;
            most = bytes < 0 || bytes > LARGE_BYTES ? LARGE_BYTES : bytes;
            is_asked = true;
        }
        most = step_kind_has(kind, STEP_MOVES_STREAM) ? move_bytes(options) : most;
    }
    return most;
}

/* Under the mutex. */
static size_t find_ready(struct stage *stage)
{
    const struct run_batch *batches = stage->exec->graph.batches;
    /* An ending run ignores the byte budget, so that rollbacks do not wait for a copy. */
    bool is_ending = stage->exec->halted != RUN_NONE || run_is_stopping(stage->exec);
    while (stage->next < stage->end && stage->states[stage->next].is_begun) {
        stage->next++;
    }
    for (size_t i = stage->next; i < stage->end; i++) {
        size_t previous = batches[i].previous;
        if (!stage->states[i].is_begun &&
            (previous == RUN_NONE || stage->states[previous].is_over) &&
            (is_ending || stage->bytes + stage->states[i].bytes <= IN_FLIGHT_BYTES)) {
            return i;
        }
    }
    return RUN_NONE;
}

static void *work(void *context)
{
    struct stage *stage = context;
    struct executor *exec = stage->exec;
    pthread_mutex_lock(&exec->mutex);
    for (size_t at = find_ready(stage); stage->next < stage->end; at = find_ready(stage)) {
        if (at == RUN_NONE) {
            pthread_cond_wait(&stage->changed, &exec->mutex);
            continue;
        }
        struct batch_state *state = &stage->states[at];
        bool is_halted = exec->halted != RUN_NONE;
        state->is_begun = true;
        stage->bytes += state->bytes;
        pthread_cond_signal(&stage->changed); /* another batch may be ready, too */
        pthread_mutex_unlock(&exec->mutex);
        run_batch(exec, &exec->graph.batches[at], is_halted);
        pthread_mutex_lock(&exec->mutex);
        state->is_over = true;
        stage->bytes -= state->bytes;
    }
    pthread_cond_broadcast(&stage->changed);
    pthread_mutex_unlock(&exec->mutex);
    return NULL;
}

/* The calling thread also works, so the stage completes even if no thread can be started. */
static void run_stage(struct stage *stage)
{
    const struct executor *exec = stage->exec;
    pthread_t threads[RUN_PARALLEL_MOST];
    size_t workers = stage->end - stage->next, started = 0;
    workers = exec->options->parallel < workers ? exec->options->parallel : workers;
    workers = RUN_PARALLEL_MOST < workers ? RUN_PARALLEL_MOST : workers;
    for (size_t i = stage->next; i < stage->end && workers > 1; i++) {
        stage->states[i].bytes = weigh(exec, &exec->graph.batches[i]);
    }
    while (started + 1 < workers && thread_start(&threads[started], work, stage, NULL) == ST_OK) {
        started++;
    }
    (void)work(stage);
    while (started > 0) {
        pthread_join(threads[--started], NULL);
    }
}

static bool is_cutover(const struct executor *exec, size_t batch)
{
    size_t index = exec->graph.batches[batch].first;
    return run_is_cutover(&exec->options->steps[index]);
}

/* True if reclaims follow this step, and total at most QUICK_RECLAIM_BYTES. */
static bool has_quick_reclaim(const struct executor *exec, size_t index)
{
    const struct run_options *options = exec->options;
    const struct run_hooks *hooks = &options->hooks;
    int64_t total = 0;
    bool has_reclaim = false;
    for (size_t i = index; i < options->step_count && total <= QUICK_RECLAIM_BYTES; i++) {
        if (step_kind_has(options->steps[i].kind, STEP_DELETES_ORIGIN)) {
            int64_t bytes = hooks->bytes != NULL ? hooks->bytes(hooks->context, i) : -1;
            total += bytes < 0                         ? LARGE_BYTES
                     : bytes < 2 * QUICK_RECLAIM_BYTES ? bytes
                                                       : 2 * QUICK_RECLAIM_BYTES;
            has_reclaim = true;
        }
    }
    return has_reclaim && total <= QUICK_RECLAIM_BYTES;
}

static bool has_halted(struct executor *exec)
{
    pthread_mutex_lock(&exec->mutex);
    bool is_it = exec->halted != RUN_NONE;
    pthread_mutex_unlock(&exec->mutex);
    return is_it;
}

/* Run one batch on this thread, as a stage of its own. */
static void run_alone(struct executor *exec, size_t batch)
{
    if (is_cutover(exec, batch)) {
        run_kube_prepare_dns(exec, exec->graph.batches[batch].first);
    }
    run_batch(exec, &exec->graph.batches[batch], has_halted(exec));
}

static void run_all_stages(struct stage *stage)
{
    struct executor *exec = stage->exec;
    const struct run_graph *graph = &exec->graph;
    bool is_deferring = false;
    while (stage->end < graph->batch_count) {
        size_t first = graph->batches[stage->end].first;
        stage->next = stage->end++;
        while (stage->end < graph->batch_count && !graph->batches[stage->end].begins_stage) {
            stage->end++;
        }
        if (!is_deferring) {
            run_kube_release(exec, first);
        }
        if (!is_cutover(exec, stage->next)) {
            run_stage(stage);
            continue;
        }
        is_deferring = is_deferring || (run_kube_is_busy(exec) && has_quick_reclaim(exec, first));
        stage->states[stage->next] =
            (struct batch_state){.is_begun = true, .is_over = true, .is_deferred = is_deferring};
        if (!is_deferring) {
            run_alone(exec, stage->next);
        }
    }
    for (size_t i = 0; i < graph->batch_count; i++) {
        if (stage->states[i].is_deferred) {
            run_alone(exec, i);
        }
    }
}

void run_stages(struct executor *exec)
{
    const struct run_graph *graph = &exec->graph;
    struct stage stage = {.exec = exec,
                          .states = calloc(graph->batch_count + 1, sizeof(*stage.states))};
    if (stage.states == NULL) {
        for (size_t i = 0; i < graph->batch_count; i++) {
            run_kube_release(exec, graph->batches[i].first);
            run_alone(exec, i);
        }
    } else {
        pthread_cond_init(&stage.changed, NULL);
        run_all_stages(&stage);
        pthread_cond_destroy(&stage.changed);
        free(stage.states);
    }
    run_kube_join(exec);
}
