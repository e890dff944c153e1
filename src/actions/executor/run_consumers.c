/*
 * run_consumers.c - run the consumer steps of one stream side by side.
 *
 * Why:   a stream may have thousands of consumers, and none of their steps depends on another.
 * How:   each is a step like any other, with its own lines in the journal. They share the lists of
 *        the consumers (consumer_lists.h), which are read while the guards are evaluated, and the
 *        guards' result, which is the same for all of them.
 * Rules: steps begin in the plan's order. None begins after one has stopped its lane, or after the
 *        run was asked to stop. Every change still passes the gate, which checks the lock.
 * See:   tests/unit/actions/executor/test_run_consumers.c
 */
#include "actions/steps/consumers/consumer_lists.h"
#include "actions/steps/step_each.h"
#include "executor.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"

#define RENEW_NS NS_PER_S       /* older guards are evaluated again, while the other steps go on */
#define VALID_NS (2 * NS_PER_S) /* with older ones, no step begins */

struct run_group {
    struct executor *exec;
    size_t first;
    size_t timeouts; /* of the postponed steps, when the group began */
    struct consumer_lists lists;
    pthread_mutex_t guard_mutex;
    _Atomic int64_t passed_ns; /* when the guards last passed; 0 if they did not */
    bool was_refused;          /* from then on, each step has an evaluation of its own */

    /* Guarded by exec->mutex. */
    size_t failed; /* the first step that stops the lane; RUN_NONE */
    struct run_step_result result;
    bool was_sent;
};

static bool is_recent(const struct run_group *group, int64_t age_ns)
{
    int64_t passed_ns = group->passed_ns;
    return passed_ns != 0 && clock_boot_ns() - passed_ns < age_ns;
}

static enum fs_status judge(const struct executor *exec, size_t index, bool *is_of_stream,
                            struct err *err)
{
    const struct run_hooks *hooks = &exec->options->hooks;
    return hooks->judge != NULL ? hooks->judge(hooks->context, index, is_of_stream, err) : ST_OK;
}

enum fs_status run_judge(const struct executor *exec, struct run_group *group, size_t index,
                         bool *is_of_stream, struct err *err)
{
    if (group == NULL) {
        return judge(exec, index, is_of_stream, err);
    }
    if (pthread_mutex_trylock(&group->guard_mutex) != 0) {
        if (is_recent(group, VALID_NS)) {
            return ST_OK;
        }
        pthread_mutex_lock(&group->guard_mutex);
    }
    bool is_shared = !group->was_refused;
    enum fs_status status = ST_OK;
    if (is_shared && !is_recent(group, RENEW_NS)) {
        status = judge(exec, index, is_of_stream, err);
        group->passed_ns = status == ST_OK ? clock_boot_ns() : 0;
        group->was_refused = status != ST_OK;
    }
    pthread_mutex_unlock(&group->guard_mutex);
    return is_shared ? status : judge(exec, index, is_of_stream, err);
}

struct consumer_lists *run_group_lists(struct run_group *group)
{
    return group != NULL ? &group->lists : NULL;
}

static bool run_member(void *context, size_t item)
{
    struct run_group *group = context;
    struct executor *exec = group->exec;
    struct run_step_result result = {.end = STEP_END_OK};
    if (item < CONSUMER_LISTS_PARTS) {
        struct step_ctx ctx = executor_step_ctx(exec, group->first);
        consumer_lists_prefetch(&group->lists, &ctx, item);
        return true;
    }
    size_t index = group->first + item - CONSUMER_LISTS_PARTS;
    if (!run_is_done(exec->options, index)) {
        run_step_in(exec, group, index, &result);
    }
    pthread_mutex_lock(&exec->mutex);
    group->was_sent = group->was_sent || result.was_sent;
    if (result.end != STEP_END_OK && index < group->failed) {
        group->failed = index;
        group->result = result;
    }
    /* After a timeout, the scheduler decides whether more consumers are tried. */
    bool goes_on = group->failed == RUN_NONE && exec->postponed.timeouts == group->timeouts;
    pthread_mutex_unlock(&exec->mutex);
    return goes_on && !run_is_stopping(exec);
}

/* True if the step creates one consumer, in the same way and on the same stream as `first`. */
static bool is_alike(const struct plan_step *first, const struct plan_step *step)
{
    return step_kind_has(step->kind, STEP_CREATES_CONSUMER) && step->consumer != NULL &&
           step->kind == first->kind && text_equal(step->stream, first->stream) &&
           text_equal(step->region, first->region) &&
           text_equal(plan_step_value(step, PLAN_INTERIM), plan_step_value(first, PLAN_INTERIM));
}

size_t run_step_with_alike(struct executor *exec, size_t *index, size_t end,
                           struct run_step_result *out)
{
    const struct run_options *options = exec->options;
    size_t first = *index, count = 0;
    while (options->parallel > 1 && first + count < end &&
           is_alike(&options->steps[first], &options->steps[first + count]) &&
           !run_is_skipped(options, first + count)) {
        count++;
    }
    if (count == 0) {
        run_step(exec, first, out);
        return first;
    }
    struct run_group group = {.exec = exec,
                              .first = first,
                              .lists = CONSUMER_LISTS_UNREAD,
                              .guard_mutex = PTHREAD_MUTEX_INITIALIZER,
                              .failed = RUN_NONE};
    pthread_mutex_lock(&exec->mutex);
    group.timeouts = exec->postponed.timeouts;
    pthread_mutex_unlock(&exec->mutex);
    count = step_each(&exec->spare_threads, CONSUMER_LISTS_PARTS + count, run_member, &group) -
            CONSUMER_LISTS_PARTS;
    consumer_lists_end(&group.lists);
    pthread_mutex_destroy(&group.guard_mutex);
    *out = group.result;
    out->was_sent = group.was_sent;
    *index = group.failed != RUN_NONE ? group.failed : first;
    return first + count - 1;
}
