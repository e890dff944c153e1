/*
 * run_remove_peer.c - run the step that makes the quorum last before the rescue ends, however long the run is.
 *
 * Why:   the step is planned last, where it delays no application and the dead origins are already deleted.
 *        A large copy, or a workload that does not start, can take longer than a rescue lasts.
 * How:   a thread runs the step out of turn, once the rescue is old and the fences have been tried.
 *        That thread also flags the dead servers ahead of the step, whose wait then overlaps the copies.
 * Rules: its failure does not stop the run. The result says that the quorum will end.
 * See:   step_remove_peer.c; tests/integration/keep_names/lasting_quorum.py
 */
#include <stdio.h>
#include <string.h>

#include "actions/steps/regions/step_remove_peer.h"
#include "executor.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/run_outcome.h"

#define DUE_NS (200 * NS_PER_S) /* of the rescue's 300 s; the rest is for retries */
#define RENEW_PAUSES 30 /* between two checks of the quorum, which hold up the other steps */

static bool is_dead_fence(const struct plan_step *step)
{
    return step->kind == DO_FENCE && plan_step_value(step, PLAN_INTERIM) == NULL;
}

static bool precedes_flags(const struct plan_step *step)
{
    return step->kind == DO_RESCUE || step->kind == DO_HOLD || is_dead_fence(step);
}

static bool may_flag(struct executor *exec)
{
    LOCK_SCOPE(&exec->mutex);
    return exec->peer_removal.updates_left == 0 && exec->halted == RUN_NONE &&
           exec->failed_lanes == 0;
}

/* On any failure, the step flags them itself. */
static void flag_ahead(struct executor *exec)
{
    const struct run_hooks *hooks = &exec->options->hooks;
    size_t index = exec->peer_removal.index;
    struct step_ctx ctx = executor_step_ctx(exec, index);
    bool is_of_stream = false;
    /* A request under the step's own id would tell a reader of the journal that the removal has begun. */
    ctx.right.step = exec->options->steps[exec->rescue].id;
    if (hooks->judge == NULL || hooks->judge(hooks->context, index, &is_of_stream, NULL) == ST_OK) {
        (void)step_flag_dead_servers(&ctx, NULL);
    }
}

/* A resumed run does not know when the rescue began. */
static bool is_due(struct executor *exec)
{
    pthread_mutex_lock(&exec->rescue_mutex);
    bool is_old = exec->rescued_ns == 0 || clock_mono_ns() - exec->rescued_ns >= DUE_NS;
    pthread_mutex_unlock(&exec->rescue_mutex);
    pthread_mutex_lock(&exec->mutex);
    bool is_it = is_old && exec->peer_removal.steps_left == 0 && exec->halted == RUN_NONE &&
                 !run_peer_removal_is_unsafe(exec, exec->peer_removal.index);
    pthread_mutex_unlock(&exec->mutex);
    return is_it;
}

static bool awaits_deletes(struct executor *exec)
{
    LOCK_SCOPE(&exec->mutex);
    return exec->peer_removal.deletes_left > 0;
}

static void *watch(void *context)
{
    struct executor *exec = context;
    struct run_step_result result;
    struct wait wait = wait_begin(WAIT_PEER_REMOVAL_DUE);
    bool has_flagged = exec->rescue == RUN_NONE;
    while (!atomic_load(&exec->peer_removal.is_claimed) && !run_is_stopping(exec)) {
        if (!has_flagged && may_flag(exec)) {
            has_flagged = true;
            flag_ahead(exec);
        } else if (!is_due(exec)) {
            (void)wait_pause(&wait);
        } else if (awaits_deletes(exec)) {
            /* The server has the only replica of an origin, which the removal can erase. A run that
             * dies must leave that origin whole, so the rescue is renewed until the origins are
             * deleted. */
            (void)wait_pause(&wait);
            if (wait.pauses % RENEW_PAUSES == 0) {
                run_hold_quorum(exec, exec->peer_removal.index, false);
            }
        } else if (!atomic_exchange(&exec->peer_removal.is_claimed, true)) {
            run_step(exec, exec->peer_removal.index, &result);
            exec->peer_removal.has_run = true;
        }
    }
    return NULL;
}

void run_peer_removal_begin(struct executor *exec)
{
    const struct run_options *options = exec->options;
    struct run_peer_removal *removal = &exec->peer_removal;
    size_t deletes = 0;
    for (size_t i = 0; i < options->step_count; i++) {
        const struct plan_step *step = &options->steps[i];
        if (!run_is_done(options, i) && !run_is_skipped(options, i)) {
            removal->index = step->kind == DO_REMOVE_PEER_FOR_QUORUM ? i : removal->index;
            removal->steps_left += step->kind == DO_RESCUE || is_dead_fence(step) ? 1 : 0;
            removal->updates_left += precedes_flags(step) ? 1 : 0;
            deletes += step->kind == DO_ERASE ? 1 : 0;
        }
    }
    if (removal->index != RUN_NONE &&
        plan_step_value(&options->steps[removal->index], PLAN_NEEDS_DELETES) != NULL) {
        removal->deletes_left = deletes;
    }
    removal->has_thread = removal->index != RUN_NONE && !options->is_aborting &&
                          thread_start(&removal->thread, watch, exec, NULL) == ST_OK;
}

bool run_peer_removal_join(struct executor *exec)
{
    atomic_store(&exec->peer_removal.is_claimed, true);
    if (exec->peer_removal.has_thread) {
        pthread_join(exec->peer_removal.thread, NULL);
        exec->peer_removal.has_thread = false;
    }
    return exec->peer_removal.has_run && exec->peer_removal.failure[0] == '\0';
}

bool run_peer_removal_is_unsafe(const struct executor *exec, size_t index)
{
    const struct run_options *options = exec->options;
    return plan_step_value(&options->steps[index], PLAN_NEEDS_DELETES) != NULL &&
           (exec->failed_lanes > 0 || options->skip_count > 0);
}

void run_peer_removal_note(struct executor *exec, const struct step_ctx *ctx, bool is_done)
{
    struct run_peer_removal *removal = &exec->peer_removal;
    if (precedes_flags(ctx->step) && is_done && removal->updates_left > 0) {
        removal->updates_left--;
    }
    if (ctx->step->kind == DO_REMOVE_PEER_FOR_QUORUM) {
        text_copy(removal->failure, sizeof(removal->failure), is_done ? "" : ctx->text);
    } else if ((ctx->step->kind == DO_RESCUE || is_dead_fence(ctx->step)) &&
               removal->steps_left > 0) {
        removal->steps_left--;
    } else if (ctx->step->kind == DO_ERASE && is_done && removal->deletes_left > 0) {
        removal->deletes_left--;
    }
}

void run_report_peer_removal(const struct executor *exec)
{
    char *text = exec->report->text;
    size_t length = strlen(text);
    if (exec->peer_removal.failure[0] != '\0') {
        (void)snprintf(text + length, sizeof(exec->report->text) - length,
                       "; " OUTCOME_QUORUM_ENDS ": the removal is not confirmed (%.200s)",
                       exec->peer_removal.failure);
    }
}
