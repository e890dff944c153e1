/*
 * run_kube.c - schedule the Kubernetes steps beside the streams.
 *
 * Rules: a step starts once the streams have reached its position and the earlier phases are done. A failure holds
 *        back the later phases and DNS, and never a stream. An optional step holds back nothing by its failure,
 *        and only other optional steps wait for it.
 * See:   run_kube.h; docs/reference/runs.md "Parallel steps"; tests/unit/actions/executor/test_run_kube.c
 */
#include "run_kube.h"

#include <stdlib.h>
#include <time.h>

#include "executor.h"
#include "farshore/base/clock.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"

#define IDLE_NS (100 * NS_PER_MS) /* a request to stop does not signal the condition */

static const struct plan_step *step_of(const struct executor *exec, const struct run_task *task)
{
    return &exec->options->steps[task->node->step];
}

static bool is_open(const struct run_task *task)
{
    return task->state == TASK_UNSTARTED || task->state == TASK_ACTIVE;
}

/* Workloads may have been scaled back, or have lost pods, while the run was interrupted. */
static bool must_recheck_workloads(const struct run_options *options)
{
    for (size_t i = 0; i < options->step_count; i++) {
        enum plan_kind kind = options->steps[i].kind;
        if ((kind == DO_KUBE_READY || kind == DO_KUBE_VERIFY ||
             step_kind_has(kind, STEP_CHANGES_DNS)) &&
            !run_is_done(options, i)) {
            return true;
        }
    }
    return false;
}

bool run_kube_begin(struct executor *exec)
{
    const struct run_options *options = exec->options;
    struct run_task *tasks = calloc(exec->graph.kube_count + 1, sizeof(*tasks));
    if (tasks == NULL) {
        return false;
    }
    exec->kube.tasks = tasks;
    (void)system_condition_init(&exec->kube.changed);
    bool is_left_out = options->kubernetes.is_left_out || options->is_aborting;
    bool rechecks = !is_left_out && exec->graph.kube_count > 0 && must_recheck_workloads(options);
    for (size_t i = 0; i < exec->graph.kube_count; i++) {
        size_t index = exec->graph.kube[i].step;
        enum plan_kind kind = options->steps[index].kind;
        bool is_done =
            run_is_done(options, index) &&
            !(rechecks && (kind == DO_KUBE_HOLD || kind == DO_KUBE_SCALE || kind == DO_KUBE_READY));
        tasks[i] = (struct run_task){.node = &exec->graph.kube[i],
                                     .state = is_done       ? TASK_DONE
                                              : is_left_out ? TASK_HELD
                                                            : TASK_UNSTARTED,
                                     .may_have_changed = options->logged != NULL &&
                                                         options->logged->steps[index].sent >
                                                             options->logged->steps[index].refused};
    }
    return true;
}

void run_kube_end(struct executor *exec)
{
    if (exec->kube.tasks == NULL) {
        return;
    }
    for (size_t i = 0; i < exec->graph.kube_count; i++) {
        step_values_free(&exec->kube.tasks[i].values);
        free(exec->kube.tasks[i].reason);
    }
    free(exec->kube.tasks);
    pthread_cond_destroy(&exec->kube.changed);
}

/* ---- the workers: under the mutex ---- */

static bool is_ending(const struct executor *exec)
{
    return exec->halted != RUN_NONE || run_is_stopping(exec);
}

/* The first phase with an open step, an open optional step, and a failed step; RUN_NONE if none. */
struct phases {
    size_t open, open_optional, failed;
};

static void note_phase(struct phases *phases, const struct run_task *task)
{
    bool is_optional = task->node->is_optional;
    size_t *first = NULL;
    if (is_open(task)) {
        first = is_optional ? &phases->open_optional : &phases->open;
    } else if (task->state != TASK_DONE && !is_optional) {
        first = &phases->failed;
    }
    if (first != NULL && *first == RUN_NONE) {
        *first = task->node->phase;
    }
}

/* True if the step waits for no earlier phase. Only optional steps wait for optional ones. */
static bool may_start(const struct phases *phases, const struct run_task *task)
{
    size_t phase = task->node->phase;
    return phases->open >= phase && (!task->node->is_optional || phases->open_optional >= phase);
}

/* The active step due first, else one that may start. Steps that never can become HELD. */
static struct run_task *find_task(struct executor *exec, int64_t now_ns, bool *has_open)
{
    struct phases phases = {RUN_NONE, RUN_NONE, RUN_NONE};
    struct run_task *active = NULL, *fresh = NULL;
    bool is_end = is_ending(exec);
    for (size_t i = 0; i < exec->kube.released; i++) {
        struct run_task *task = &exec->kube.tasks[i];
        bool is_unstarted = task->state == TASK_UNSTARTED;
        bool is_waiting = task->state == TASK_ACTIVE && !task->is_taken;
        bool is_due = is_waiting && (is_end || task->due_ns <= now_ns);
        if (is_unstarted && (is_end || phases.failed < task->node->phase)) {
            task->state = TASK_HELD;
            pthread_cond_broadcast(&exec->kube.changed);
        } else if (is_unstarted && fresh == NULL && may_start(&phases, task)) {
            fresh = task;
        } else if (is_due && (active == NULL || task->due_ns < active->due_ns)) {
            active = task;
        }
        note_phase(&phases, task);
    }
    *has_open = phases.open != RUN_NONE || phases.open_optional != RUN_NONE;
    /* Polls must not delay the start of other steps, but retries find out that an API server is gone. */
    return active != NULL && (fresh == NULL || active->attempt->trouble_ns != 0) ? active : fresh;
}

/* Hold the other steps of this phase and cluster: its API server is down. */
static void hold_same_phase(struct executor *exec, const struct run_task *failed)
{
    for (size_t i = 0; i < exec->kube.released; i++) {
        struct run_task *task = &exec->kube.tasks[i];
        if (task->state == TASK_UNSTARTED && task->node->phase == failed->node->phase &&
            text_equal(step_of(exec, task)->region, step_of(exec, failed)->region)) {
            task->state = TASK_HELD;
        }
    }
}

static void run_one_turn(struct executor *exec, struct run_task *task)
{
    bool is_end = is_ending(exec);
    task->state = TASK_ACTIVE;
    task->is_taken = true;
    pthread_mutex_unlock(&exec->mutex);
    struct run_turn turn = run_kube_turn(exec, task, is_end);
    pthread_mutex_lock(&exec->mutex);
    task->is_taken = false;
    task->state = turn.state;
    task->due_ns = turn.due_ns;
    task->may_have_changed = task->may_have_changed || turn.has_sent;
    if (turn.is_unavailable) {
        hold_same_phase(exec, task);
    }
    if (turn.state != TASK_ACTIVE) {
        pthread_cond_broadcast(&exec->kube.changed);
    }
}

static void idle(struct executor *exec)
{
    const struct timespec until = clock_after_ns(IDLE_NS);
    (void)pthread_cond_timedwait(&exec->kube.changed, &exec->mutex, &until);
}

/* Run one turn, or wait briefly for one. Returns false once there is nothing left to do. */
static bool work_once(struct executor *exec)
{
    bool has_open = false;
    struct run_task *task = find_task(exec, clock_mono_ns(), &has_open);
    if (task != NULL) {
        run_one_turn(exec, task);
    } else if (has_open || !exec->kube.is_closed) {
        idle(exec);
    }
    return has_open || !exec->kube.is_closed;
}

static void *work(void *context)
{
    struct executor *exec = context;
    LOCK_SCOPE(&exec->mutex);
    while (work_once(exec)) {
    }
    return NULL;
}

/* ---- the run's own thread ---- */

/* Under the mutex. Without a worker, the caller does the work. */
static void await_change(struct executor *exec)
{
    if (exec->kube.thread_count > 0) {
        idle(exec);
    } else {
        (void)work_once(exec);
    }
}

static bool is_freezing(const struct executor *exec)
{
    for (size_t i = 0; i < exec->kube.released; i++) {
        const struct run_task *task = &exec->kube.tasks[i];
        if (is_open(task) && step_kind_has(step_of(exec, task)->kind, STEP_BEFORE_STREAMS)) {
            return true;
        }
    }
    return false;
}

/* Under the mutex. Is something missing that a step after the streams or after DNS relies on? */
static bool lacks_streams(const struct executor *exec)
{
    return exec->failed_lanes > 0 || exec->has_left_dns || exec->skipped > 0;
}

/* Under the mutex. */
static void start_workers(struct executor *exec, size_t wanted)
{
    struct run_kube *kube = &exec->kube;
    while (kube->thread_count < wanted && kube->thread_count < RUN_KUBE_WORKERS &&
           thread_start(&kube->threads[kube->thread_count], work, exec, NULL) == ST_OK) {
        kube->thread_count++;
    }
}

void run_kube_release(struct executor *exec, size_t position)
{
    struct run_kube *kube = &exec->kube;
    LOCK_SCOPE(&exec->mutex);
    size_t before = kube->released;
    size_t open = 0;
    while (kube->released < exec->graph.kube_count &&
           exec->graph.kube[kube->released].position <= position) {
        struct run_task *task = &kube->tasks[kube->released++];
        if (task->state == TASK_UNSTARTED && task->node->needs_streams && lacks_streams(exec)) {
            task->state = TASK_HELD;
        }
        open += is_open(task) ? 1 : 0;
    }
    start_workers(exec, open);
    if (kube->released > before) {
        int64_t until_ns = clock_mono_ns() + exec->options->kubernetes.timeout_ns;
        pthread_cond_broadcast(&kube->changed);
        while (before == 0 && is_freezing(exec) && clock_mono_ns() < until_ns) {
            await_change(exec);
        }
    }
}

static bool has_required_open(const struct executor *exec)
{
    for (size_t i = 0; i < exec->kube.released; i++) {
        if (is_open(&exec->kube.tasks[i]) && !exec->graph.kube[i].is_optional) {
            return true;
        }
    }
    return false;
}

bool run_kube_is_busy(struct executor *exec)
{
    LOCK_SCOPE(&exec->mutex);
    return has_required_open(exec);
}

/* Under the mutex. */
static void await_required(struct executor *exec)
{
    while (has_required_open(exec)) {
        await_change(exec);
    }
}

/* Under the mutex. */
static bool will_change_dns(const struct executor *exec, size_t position)
{
    return step_kind_has(exec->options->steps[position].kind, STEP_CHANGES_DNS) &&
           !exec->options->is_aborting && !is_ending(exec) && exec->failed_lanes == 0 &&
           !run_is_done(exec->options, position) && !run_kube_holds_dns(exec, position);
}

/* Under the mutex. Each is repeated once only, however many DNS steps the plan has. */
static void repeat_refreshes(struct executor *exec)
{
    size_t count = 0;
    for (size_t i = 0; i < exec->kube.released; i++) {
        struct run_task *task = &exec->kube.tasks[i];
        if (step_of(exec, task)->kind == DO_KUBE_REFRESH && task->state == TASK_DONE &&
            !task->is_repeated) {
            task->state = TASK_UNSTARTED;
            task->is_repeated = true;
            count++;
        }
    }
    start_workers(exec, count);
    pthread_cond_broadcast(&exec->kube.changed);
}

void run_kube_prepare_dns(struct executor *exec, size_t position)
{
    LOCK_SCOPE(&exec->mutex);
    await_required(exec);
    if (!exec->options->kubernetes.is_left_out && will_change_dns(exec, position)) {
        repeat_refreshes(exec);
        await_required(exec);
    }
}

void run_kube_join(struct executor *exec)
{
    run_kube_release(exec, exec->options->step_count);
    pthread_mutex_lock(&exec->mutex);
    exec->kube.is_closed = true;
    pthread_cond_broadcast(&exec->kube.changed);
    pthread_mutex_unlock(&exec->mutex);
    (void)work(exec);
    while (exec->kube.thread_count > 0) {
        pthread_join(exec->kube.threads[--exec->kube.thread_count], NULL);
    }
}

bool run_kube_holds_dns(const struct executor *exec, size_t position)
{
    for (size_t i = 0; i < exec->graph.kube_count && exec->graph.kube[i].step < position; i++) {
        const struct run_task *task = &exec->kube.tasks[i];
        if (task->state != TASK_DONE && !task->node->is_optional &&
            !step_kind_has(step_of(exec, task)->kind, STEP_AFTER_STREAMS)) {
            return !exec->options->kubernetes.is_left_out;
        }
    }
    return false;
}
