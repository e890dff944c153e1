/*
 * run_schedule.c - run the batches of a plan on several threads.
 *
 * How:   a free worker takes the first batch of the stage whose lane is idle, and whose data fits
 *        alongside the copies in progress. With one worker, that is the plan's own order. Otherwise
 *        the smaller copies of one priority go first, and large ones have places of their own.
 *        A batch that moves a stream mostly waits for the servers, so it has a worker of its own and
 *        counts against parallel_moves instead. It keeps its place there if it stops halfway.
 *        Below both limits, run_pace.h decides how many batches move a stream or create a mirror.
 *        Those limits protect the servers. Within a batch, run_link.c protects the link.
 * Rules: a failing stream stops only its own lane. Any other failure halts the run: batches in
 *        progress continue while their guards hold, and no new one starts. Either way, each lane
 *        that stops between a fence and a promotion is rolled back. DNS also waits for the
 *        Kubernetes steps (run_kube.c). Stream steps that follow DNS in the plan then run first,
 *        because pods that name their streams become Ready only after the reclaim.
 * See:   run_graph.h; docs/reference/runs.md "Parallel steps";
 *        tests/unit/actions/executor/test_run_parallel.c
 */
#include <stdlib.h>
#include <string.h>

#include "actions/streams/move_space.h"
#include "executor.h"
#include "farshore/base/clock.h"
#include "farshore/base/system.h"
#include "farshore/base/thread.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/stream_limits.h"
#include "run_pace.h"

#define MIB (INT64_C(1) << 20)
#define TINY_BYTES (4 * MIB)        /* such copies keep the plan's order, and wait for no other */
#define LARGE_BYTES (96 * MIB)      /* also assumed of an unknown size */
#define IN_FLIGHT_BYTES (256 * MIB) /* of the copies in between */
#define LARGE_COPIES_MOST 2
#define LARGE_MOVES_MOST 3 /* one in each direction of the link, and one that prepares its move */
#define FOLLOWS_MOST 3     /* farshore's own streams, which move together */
#define TIMEOUTS_LEAST 3   /* halt after this many, or one per worker if that is more */
/* A reclaim of more data would delay DNS for longer than pods take to start, so it waits for the flip. */
#define QUICK_RECLAIM_BYTES (1024 * MIB)

struct batch_state {
    bool is_begun, is_over;
    bool is_deferred; /* a cutover step that runs after all other stages */
    bool is_move;     /* its stream needs both regions from its first change to its last move */
    bool is_paced;    /* it counts against stage.pace */
    int64_t bytes;    /* that it copies; 0 if they are few */
    uint32_t rank;    /* of its stream, if it copies */
};

/* Guarded by exec->mutex. */
struct stage {
    struct executor *exec;
    pthread_cond_t changed;
    struct batch_state *states; /* of all batches of the plan */
    size_t next, end;           /* the first batch that has not begun, and the stage's end */
    int64_t bytes;              /* of the copies in progress that are not large */
    size_t large_copies;        /* in progress */
    size_t moves, others;       /* batches in progress */
    size_t stranded;            /* streams that stopped halfway through their moves */
    struct run_pace pace;
    bool has_timer; /* a worker waits with a timeout, to adjust the pace */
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
    bool halts = is_of_run || result->end == STEP_END_RUN_FAILED ||
                 run_is_precondition(&exec->options->steps[index]);
    lane->has_failed = true;
    lane->is_lasting = result->is_lasting && !halts;
    lane->has_lasting_halt = result->is_lasting && halts;
    lane->reason = strdup(result->text);
    pthread_mutex_lock(&exec->mutex);
    exec->failed_lanes += is_of_run ? 0 : 1;
    exec->timeouts += result->end == STEP_END_STREAM_TIMED_OUT ? 1 : 0;
    if (exec->halted == RUN_NONE &&
        (halts || exec->timeouts >= (workers > TIMEOUTS_LEAST ? workers : TIMEOUTS_LEAST))) {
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
    LOCK_SCOPE(&exec->mutex);
    return lacks_streams(exec, index) || lacks_kubernetes(exec, index) ||
           run_is_postponed(exec, index) || run_peer_removal_is_unsafe(exec, index);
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

/* Note what a new plan could still do. The steps after a DISCONNECT delete streams, which would end the subscriptions of their clients. */
static void note_left_out(struct executor *exec, size_t index)
{
    const struct plan_step *step = &exec->options->steps[index];
    if (run_is_cutover(step) || step->kind == DO_REMOVE_PEER_FOR_QUORUM) {
        exec->has_left_own_steps = true;
    }
    if (step->kind == DO_DISCONNECT) {
        exec->has_left_clients = true;
    }
}

/* True if the step is to run now. Otherwise this records why it does not. */
static bool admit_step(struct executor *exec, size_t index, bool is_halted)
{
    const struct run_options *options = exec->options;
    if (run_is_done(options, index) ||
        (index == exec->peer_removal.index && run_peer_removal_join(exec))) {
        return false;
    }
    if (run_is_skipped(options, index)) {
        skip(exec, index);
        note_left_out(exec, index);
    } else if (is_passed_over(exec, index) || lane_of(exec, index)->stopped != RUN_NONE) {
        note_left_out(exec, index);
    } else if (is_halted || exec->has_left_clients || options->is_aborting ||
               run_is_stopping(exec)) {
        leave_unstarted(exec, index);
    } else {
        return true;
    }
    return false;
}

static void take_result(struct executor *exec, size_t index, const struct run_step_result *result)
{
    struct run_lane *lane = lane_of(exec, index);
    lane->has_sent = lane->has_sent || result->was_sent;
    if (lane->stopped != RUN_NONE) { /* at a step that ran beside this one */
        return;
    }
    if (result->end == STEP_END_INTERRUPTED) {
        leave_lane(exec, index, result->was_sent);
    } else if (result->end != STEP_END_OK) {
        fail_lane(exec, index, result);
    }
}

/*
 * A name swap pauses the writes, and takes several times as long on servers that many copies keep busy.
 * An evacuation has interrupted those publishers once already, and its interim stream accepts their
 * writes meanwhile. A bucket does not wait, because its reads need the swap.
 */
static void await_fewer_copies(struct executor *exec)
{
    struct wait wait = wait_begin_stoppable(WAIT_FEWER_COPIES, exec->options->is_stopping);
    while (exec->copies > LARGE_COPIES_MOST && wait_pause(&wait)) {
    }
}

/* Returns true if the batch has begun to move its stream, and has stopped before its last move ended. */
static bool run_batch(struct executor *exec, const struct run_batch *batch, bool has_bytes,
                      bool is_halted)
{
    bool has_begun = false, is_move_left = false, may_wait = false;
    for (size_t i = batch->first; i < batch->end; i++) {
        const struct plan_step *step = &exec->options->steps[i];
        enum plan_kind kind = step->kind;
        bool is_move = step_kind_has(kind, STEP_MOVES_STREAM);
        bool is_done = run_is_done(exec->options, i), was_sent = false;
        may_wait = may_wait ||
                   (plan_step_value(step, PLAN_ORIGIN) != NULL && !stream_is_bucket(step->stream));
        if (may_wait && kind == DO_FENCE && plan_step_value(step, PLAN_INTERIM) != NULL &&
            !is_done && lane_of(exec, i)->stopped == RUN_NONE) {
            await_fewer_copies(exec);
        }
        if (admit_step(exec, i, is_halted)) {
            struct run_step_result result;
            size_t at = i;
            int copies = has_bytes && kind == DO_CLONE ? 1 : 0;
            exec->copies += copies;
            i = run_step_with_alike(exec, &at, batch->end, &result);
            exec->copies -= copies;
            take_result(exec, at, &result);
            is_done = result.end == STEP_END_OK;
            was_sent = result.was_sent;
        }
        has_begun = has_begun || ((is_move || kind == DO_DELETE_MIRROR) && (is_done || was_sent));
        is_move_left = is_move_left || (is_move && !is_done);
    }
    link_pace_leave(exec->link, &lane_of(exec, batch->first)->turn.ticket);
    return has_begun && is_move_left;
}

/* ---- one stage ---- */

static bool is_move(const struct executor *exec, const struct run_batch *batch)
{
    for (size_t i = batch->first; i < batch->end; i++) {
        if (step_kind_has(exec->options->steps[i].kind, STEP_MOVES_STREAM) &&
            !run_is_done(exec->options, i) && !run_is_skipped(exec->options, i)) {
            return true;
        }
    }
    return false;
}

/* Fences and first promotions are in other batches, so the pace delays no stream's first write.
 * Large copies have places of their own. */
static bool is_paced(const struct executor *exec, const struct run_batch *batch,
                     const struct batch_state *state)
{
    bool is_it = state->is_move;
    for (size_t i = batch->first; i < batch->end; i++) {
        is_it = is_it || exec->options->steps[i].kind == DO_CLONE;
    }
    return is_it && state->bytes < LARGE_BYTES;
}

static size_t move_limit(const struct run_options *options)
{
    return options->parallel_moves > 1 ? options->parallel_moves : 1;
}

/* A batch keeps its place among the copies from its first step to its last. */
static void weigh(const struct executor *exec, const struct run_batch *batch,
                  struct batch_state *state)
{
    const struct run_options *options = exec->options;
    const struct run_hooks *hooks = &options->hooks;
    for (size_t i = batch->first; i < batch->end; i++) {
        if (step_kind_has(options->steps[i].kind, STEP_COPIES_DATA) && !run_is_done(options, i) &&
            options->steps[i].kind != DO_COPY) { /* those divide a window of their own */
            int64_t bytes = hooks->bytes != NULL ? hooks->bytes(hooks->context, i) : -1;
            state->bytes = bytes < 0 ? LARGE_BYTES : bytes > TINY_BYTES ? bytes : 0;
            state->rank = hooks->rank != NULL ? hooks->rank(hooks->context, i) : 0;
            return;
        }
    }
}

/* Under the mutex. */
static void count_copy(struct stage *stage, const struct batch_state *state, bool begins)
{
    if (state->is_paced) {
        stage->pace.running = begins ? stage->pace.running + 1 : stage->pace.running - 1;
    }
    if (state->bytes >= LARGE_BYTES) {
        stage->large_copies = begins ? stage->large_copies + 1 : stage->large_copies - 1;
    } else {
        stage->bytes += begins ? state->bytes : -state->bytes;
    }
}

/* Under the mutex. True if no further stream may move, because too many have stopped halfway. */
static bool is_blocked(const struct stage *stage, const struct batch_state *state)
{
    return state->is_move && stage->stranded >= move_limit(stage->exec->options);
}

/* Under the mutex. */
static bool fits(const struct stage *stage, const struct batch_state *state)
{
    const struct run_options *options = stage->exec->options;
    bool has_place = state->is_move ? stage->moves + stage->stranded < move_limit(options)
                                    : stage->others == 0 || stage->others < options->parallel;
    size_t large_most = state->is_move ? LARGE_MOVES_MOST : LARGE_COPIES_MOST;
    bool has_room = state->bytes >= LARGE_BYTES ? stage->large_copies < large_most
                                                : stage->bytes + state->bytes <= IN_FLIGHT_BYTES;
    bool is_in_pace = !state->is_paced || stage->pace.running < stage->pace.limit;
    return is_blocked(stage, state) || (has_place && has_room && is_in_pace);
}

/* Under the mutex. True if the batch has not begun, and those that it waits for are over. */
static bool is_due(const struct stage *stage, size_t index)
{
    const struct run_batch *batch = &stage->exec->graph.batches[index];
    bool is_it = !stage->states[index].is_begun &&
                 (batch->previous == RUN_NONE || stage->states[batch->previous].is_over);
    for (size_t i = 0; is_it && i < batch->source_count; i++) {
        is_it = stage->states[batch->sources[i]].is_over;
    }
    return is_it;
}

/* Under the mutex. Of the batches that do the same as `first` for streams of its priority, the one
 * with the least data: its applications are back soonest, and the others lose little. */
static size_t find_smallest(const struct stage *stage, size_t first)
{
    const struct run_batch *batches = stage->exec->graph.batches;
    const struct plan_step *steps = stage->exec->options->steps;
    size_t best = first;
    for (size_t i = first + 1; stage->states[first].bytes > 0 && i < stage->end; i++) {
        const struct batch_state *state = &stage->states[i];
        if (state->bytes < stage->states[best].bytes && state->rank == stage->states[first].rank &&
            steps[batches[i].first].kind == steps[batches[first].first].kind && is_due(stage, i) &&
            fits(stage, state)) {
            best = i;
        }
    }
    return best;
}

/* Under the mutex. */
static size_t find_ready(struct stage *stage)
{
    /* An ending run ignores the limits, so that rollbacks do not wait for a copy. */
    bool is_ending = stage->exec->halted != RUN_NONE || run_is_stopping(stage->exec);
    run_pace_adjust(&stage->pace, api_delay_ns(stage->exec->options->api), clock_mono_ns());
    while (stage->next < stage->end && stage->states[stage->next].is_begun) {
        stage->next++;
    }
    for (size_t i = stage->next; i < stage->end; i++) {
        if (is_due(stage, i) && (is_ending || fits(stage, &stage->states[i]))) {
            return is_ending ? i : find_smallest(stage, i);
        }
    }
    return RUN_NONE;
}

/* Under the mutex. */
static void await_change(struct stage *stage)
{
    if (stage->has_timer) {
        pthread_cond_wait(&stage->changed, &stage->exec->mutex);
        return;
    }
    const struct timespec until = clock_after_ns(RUN_PACE_TICK_NS);
    stage->has_timer = true;
    (void)pthread_cond_timedwait(&stage->changed, &stage->exec->mutex, &until);
    stage->has_timer = false;
}

static void *work(void *context)
{
    struct stage *stage = context;
    struct executor *exec = stage->exec;
    pthread_mutex_lock(&exec->mutex);
    for (size_t at = find_ready(stage); stage->next < stage->end; at = find_ready(stage)) {
        if (at == RUN_NONE) {
            await_change(stage);
            continue;
        }
        struct batch_state *state = &stage->states[at];
        size_t *running = state->is_move ? &stage->moves : &stage->others;
        bool is_halted = exec->halted != RUN_NONE || is_blocked(stage, state);
        state->is_begun = true;
        count_copy(stage, state, true);
        (*running)++;
        pthread_cond_signal(&stage->changed); /* another batch may be ready, too */
        pthread_mutex_unlock(&exec->mutex);
        move_space_count_stream(exec->space, state->is_move ? 1 : 0);
        bool is_stranded = run_batch(exec, &exec->graph.batches[at], state->bytes > 0, is_halted);
        move_space_count_stream(exec->space, state->is_move ? -1 : 0);
        pthread_mutex_lock(&exec->mutex);
        state->is_over = true;
        count_copy(stage, state, false);
        stage->stranded += state->is_move && is_stranded ? 1 : 0; /* not a skipped stream */
        (*running)--;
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
    size_t workers = stage->end - stage->next, started = 0, moves = 0;
    for (size_t i = stage->next; i < stage->end; i++) {
        stage->states[i].is_move = is_move(exec, &exec->graph.batches[i]);
        moves += stage->states[i].is_move && moves < move_limit(exec->options) ? 1 : 0;
    }
    size_t most = exec->options->parallel > moves ? exec->options->parallel : moves;
    workers = most < workers ? most : workers;
    workers = RUN_PARALLEL_MOST < workers ? RUN_PARALLEL_MOST : workers;
    for (size_t i = stage->next; i < stage->end && workers > 1; i++) {
        weigh(exec, &exec->graph.batches[i], &stage->states[i]);
        stage->states[i].is_paced = is_paced(exec, &exec->graph.batches[i], &stage->states[i]);
    }
    stage->pace = (struct run_pace){.limit = RUN_PACE_FIRST, .changed_ns = clock_mono_ns()};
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
    LOCK_SCOPE(&exec->mutex);
    return exec->halted != RUN_NONE;
}

/* Run one batch on this thread, as a stage of its own. */
static void run_alone(struct executor *exec, size_t batch)
{
    if (is_cutover(exec, batch)) {
        run_kube_prepare_dns(exec, exec->graph.batches[batch].first);
    }
    (void)run_batch(exec, &exec->graph.batches[batch], false, has_halted(exec));
}

/* ---- farshore's own streams ---- */

struct follow {
    struct executor *exec;
    size_t index;
    struct run_step_result result;
    pthread_t thread;
    bool is_admitted, has_thread;
};

/* True if there is such a batch, and it moves one of farshore's own streams. */
static bool is_follow(const struct executor *exec, size_t batch)
{
    return batch < exec->graph.batch_count &&
           exec->options->steps[exec->graph.batches[batch].first].kind == DO_FOLLOW;
}

static void *run_follow(void *context)
{
    struct follow *follow = context;
    run_step(follow->exec, follow->index, &follow->result);
    return NULL;
}

/* Run the stage's `follow` together with those after it. */
static void run_follows(struct stage *stage)
{
    struct executor *exec = stage->exec;
    struct follow follows[FOLLOWS_MOST];
    size_t count = 0;
    for (; count < FOLLOWS_MOST && is_follow(exec, stage->next + count); count++) {
        size_t index = exec->graph.batches[stage->next + count].first;
        follows[count] = (struct follow){
            .exec = exec, .index = index, .is_admitted = admit_step(exec, index, has_halted(exec))};
        stage->states[stage->next + count] =
            (struct batch_state){.is_begun = true, .is_over = true};
    }
    stage->end = stage->next + count;
    for (struct follow *follow = follows; follow < follows + count; follow++) {
        follow->has_thread =
            follow->is_admitted && thread_start(&follow->thread, run_follow, follow, NULL) == ST_OK;
    }
    for (struct follow *follow = follows; follow < follows + count; follow++) {
        if (follow->has_thread) {
            pthread_join(follow->thread, NULL);
        } else if (follow->is_admitted) {
            (void)run_follow(follow);
        }
    }
    for (const struct follow *follow = follows; follow < follows + count; follow++) {
        if (follow->is_admitted) {
            take_result(exec, follow->index, &follow->result);
        }
    }
}

/* ---- all stages ---- */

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
        if (exec->options->parallel > 1 && is_follow(exec, stage->next)) {
            run_follows(stage);
            continue;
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
    AUTO(move_space_end) struct move_space space = {0};
    move_space_init(&space, clock_mono_ns());
    exec->space = &space;
    if (stage.states == NULL) {
        for (size_t i = 0; i < graph->batch_count; i++) {
            run_kube_release(exec, graph->batches[i].first);
            run_alone(exec, i);
        }
    } else {
        (void)system_condition_init(&stage.changed);
        run_all_stages(&stage);
        pthread_cond_destroy(&stage.changed);
        free(stage.states);
    }
    run_kube_join(exec);
    exec->space = NULL;
}
