/*
 * run_kube_step.c - one turn of a Kubernetes step: evaluate the guards, read, and send at most one request.
 *
 * Rules: every request follows a read in the same turn. That read is what settles an unknown outcome, a conflict
 *        and a crash alike.
 * See:   run_kube.h; actions/steps/kubernetes/step_kube.h; tests/unit/actions/executor/test_run_kube.c
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/steps/kubernetes/step_kube.h"
#include "executor.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"

#define PAUSE_FIRST_NS (100 * NS_PER_MS)
#define PAUSE_MOST_NS (2 * NS_PER_S)
#define THROTTLED_NS NS_PER_S /* after HTTP 429 without Retry-After */
#define REPEAT_NS NS_PER_S    /* after an owner has undone a request */
#define CONFLICTS_MOST 8

static struct run_turn end_with(enum run_task_state state)
{
    return (struct run_turn){.state = state};
}

static struct run_turn continue_after(int64_t pause_ns)
{
    return (struct run_turn){.state = TASK_ACTIVE, .due_ns = clock_mono_ns() + pause_ns};
}

static int64_t next_pause(struct run_kube_attempt *attempt)
{
    int64_t pause_ns = attempt->pause_ns == 0 ? PAUSE_FIRST_NS : attempt->pause_ns * 3 / 2;
    attempt->pause_ns = pause_ns < PAUSE_MOST_NS ? pause_ns : PAUSE_MOST_NS;
    return attempt->pause_ns;
}

static void prefix_text(struct step_ctx *ctx, const char *prefix)
{
    char seen[ERR_TEXT_BYTES];
    text_copy(seen, sizeof(seen), ctx->text);
    (void)snprintf(ctx->text, sizeof(ctx->text), "%.150s: %.350s", prefix, seen);
    (void)text_drop_partial(ctx->text);
}

/* Retry for up to max_wait_ns. After an API server error, an optional step retries only for
 * kubernetes.timeout_ns. */
static struct run_turn retry(const struct executor *exec, struct run_task *task, int64_t least_ns)
{
    struct run_kube_attempt *attempt = task->attempt;
    const struct run_options *options = exec->options;
    int64_t now_ns = clock_mono_ns(), pause_ns = next_pause(attempt);
    bool is_brief =
        task->node->is_optional && step_kube_of(&attempt->ctx)->setback != KUBE_SETBACK_NONE;
    int64_t max_wait_ns = is_brief ? options->kubernetes.timeout_ns : options->max_wait_ns;
    attempt->trouble_ns = attempt->trouble_ns != 0 ? attempt->trouble_ns : now_ns;
    if (least_ns > max_wait_ns - (now_ns - attempt->trouble_ns)) {
        return end_with(TASK_FAILED);
    }
    return continue_after(least_ns > pause_ns ? least_ns : pause_ns);
}

static struct run_turn handle_setback(const struct executor *exec, struct run_task *task)
{
    struct run_kube_attempt *attempt = task->attempt;
    const struct step_kube *kube = step_kube_of(&attempt->ctx);
    struct run_turn turn = end_with(TASK_FAILED);
    switch (kube->setback) {
    case KUBE_SETBACK_CONFLICT:
        if (++attempt->conflicts < CONFLICTS_MOST) {
            return continue_after(PAUSE_FIRST_NS);
        }
        prefix_text(&attempt->ctx, "another writer changed the object before each attempt");
        break;
    case KUBE_SETBACK_THROTTLED:
        return retry(exec, task, kube->retry_after_ns > 0 ? kube->retry_after_ns : THROTTLED_NS);
    case KUBE_SETBACK_UNAVAILABLE:
        turn = retry(exec, task, kube->retry_after_ns);
        turn.is_unavailable = turn.state == TASK_FAILED;
        break;
    case KUBE_SETBACK_NONE:
    case KUBE_SETBACK_FINAL:
        break;
    }
    return turn;
}

/* The guards or the gate did not let the step pass. */
static struct run_turn handle_refusal(const struct executor *exec, struct run_task *task,
                                      enum fs_status status, const struct err *err)
{
    text_copy(task->attempt->ctx.text, sizeof(task->attempt->ctx.text), err->text);
    return status == ST_TIMEOUT ? retry(exec, task, 0) : end_with(TASK_FAILED);
}

static struct run_turn send_request(struct executor *exec, struct run_task *task)
{
    struct run_kube_attempt *attempt = task->attempt;
    struct step_ctx *ctx = &attempt->ctx;
    API_REPLY(reply);
    struct err err = {0};
    struct run_turn turn = continue_after(0);
    enum fs_status status = step_ops_of(ctx->step->kind)->execute(ctx, &reply, &err);
    bool has_sent = status == ST_OK && reply.outcome != OUTCOME_REFUSED;
    attempt->is_judged = step_kube_of(ctx)->is_accepted;
    if (status != ST_OK) {
        turn = handle_refusal(exec, task, status, &err);
    } else if (reply.outcome != OUTCOME_OK) {
        text_copy(ctx->text, sizeof(ctx->text), reply.text);
        turn = handle_setback(exec, task);
    } else {
        attempt->wait_ns = attempt->trouble_ns = attempt->pause_ns = 0;
    }
    if (has_sent) {
        exec->has_sent = ctx->was_sent = turn.has_sent = true;
    }
    return turn;
}

static struct run_turn await_goal(struct run_kube_attempt *attempt, bool has_progressed)
{
    int64_t now_ns = clock_mono_ns(), timeout_ns = step_kube_of(&attempt->ctx)->step.timeout_ns;
    attempt->trouble_ns = 0;
    attempt->wait_ns = attempt->wait_ns == 0 || has_progressed ? now_ns : attempt->wait_ns;
    if (now_ns - attempt->wait_ns < timeout_ns) {
        return continue_after(next_pause(attempt));
    }
    prefix_text(&attempt->ctx, "timed out (kubernetes.ready_timeout)");
    return end_with(TASK_FAILED);
}

static struct run_turn advance(struct executor *exec, struct run_task *task)
{
    struct run_kube_attempt *attempt = task->attempt;
    struct step_ctx *ctx = &attempt->ctx;
    const struct run_hooks *hooks = &exec->options->hooks;
    struct err err = {0};
    bool is_of_stream = false, is_judged_now = !attempt->is_judged;
    enum fs_status status =
        is_judged_now && hooks->judge != NULL
            ? hooks->judge(hooks->context, task->node->step, &is_of_stream, &err)
            : ST_OK;
    if (status != ST_OK) {
        return handle_refusal(exec, task, status, &err);
    }
    attempt->is_judged = true;
    uint64_t progress = ctx->progress;
    enum step_check checked = step_ops_of(ctx->step->kind)->check(ctx);
    if (checked != STEP_CHECK_NO) {
        return checked == STEP_CHECK_YES ? end_with(TASK_DONE) : handle_setback(exec, task);
    }
    if (step_kube_of(ctx)->goal.state != KUBE_GOAL_NEEDS_REQUEST) {
        return step_kube_of(ctx)->goal.state == KUBE_GOAL_PENDING
                   ? await_goal(attempt, ctx->progress > progress)
                   : end_with(TASK_FAILED);
    }
    if (step_kube_of(ctx)->is_accepted && step_kube_of(ctx)->goal.may_repeat &&
        ++attempt->conflicts < CONFLICTS_MOST) {
        step_kube_of(ctx)->is_accepted = false;
        return continue_after(REPEAT_NS);
    }
    if (step_kube_of(ctx)->is_accepted) {
        step_kube_of(ctx)->goal.state = KUBE_GOAL_FAILED;
        prefix_text(ctx, "the change was accepted, and then undone by a controller or a user");
        return end_with(TASK_FAILED);
    }
    if (!is_judged_now) { /* evaluate the guards again before a request */
        attempt->is_judged = false;
        return continue_after(0);
    }
    return send_request(exec, task);
}

static void report_progress(const struct executor *exec, const struct run_task *task)
{
    struct run_kube_attempt *attempt = task->attempt;
    const struct run_hooks *hooks = &exec->options->hooks;
    const struct run_news news = {
        .step = task->node->step, .plan = attempt->ctx.step, .text = attempt->ctx.text};
    /* Report progress only for a step that has already paused a few times. */
    if (hooks->on_progress != NULL && attempt->pause_ns > 2 * PAUSE_FIRST_NS &&
        strcmp(attempt->reported, attempt->ctx.text) != 0) {
        text_copy(attempt->reported, sizeof(attempt->reported), attempt->ctx.text);
        hooks->on_progress(hooks->context, &news);
    }
}

/* A step that was sent has an unknown outcome, unless the cluster shows that it failed. */
static enum outcome outcome_of(const struct step_ctx *ctx, enum run_task_state state)
{
    const struct step_kube *kube = step_kube_of(ctx);
    bool has_failed = kube != NULL && kube->goal.state == KUBE_GOAL_FAILED;
    return state == TASK_DONE             ? OUTCOME_OK
           : ctx->was_sent && !has_failed ? OUTCOME_UNKNOWN
                                          : OUTCOME_REFUSED;
}

static void finish(struct executor *exec, struct run_task *task, struct run_turn *turn)
{
    struct step_ctx *ctx = &task->attempt->ctx;
    struct err err = {0};
    if (turn->state == TASK_INTERRUPTED) {
        prefix_text(ctx, "interrupted while it waited");
    }
    const struct journal_answer outcome = {.outcome = outcome_of(ctx, turn->state),
                                           .text = ctx->text,
                                           .took_ns = clock_mono_ns() - task->attempt->begin_ns};
    enum fs_status status = journal_outcome(exec->options->journal, ctx->step->id, &outcome, &err);
    run_notify_step(exec, task->node->step, &outcome);
    turn->state = status == ST_OK ? turn->state : TASK_FAILED;
    if (turn->state == TASK_FAILED) {
        char reason[ERR_TEXT_BYTES];
        run_describe_failure(ctx, &outcome, &err, reason);
        task->reason = strdup(reason);
    }
    step_end(ctx);
    free(task->attempt);
    task->attempt = NULL;
}

static bool begin(struct run_task *task)
{
    struct step_ctx *ctx = &task->attempt->ctx;
    struct err err = {0};
    bool is_first_turn = ctx->state == NULL;
    if (step_begin(ctx, &err) != ST_OK) {
        text_copy(ctx->text, sizeof(ctx->text), err.text);
        return false;
    }
    if (!step_kube_begin(ctx)) {
        return false;
    }
    if (is_first_turn && task->is_repeated) {
        step_kube_renew_token(ctx);
    }
    return true;
}

struct run_turn run_kube_turn(struct executor *exec, struct run_task *task, bool is_ending)
{
    const struct journal_state *logged = exec->options->logged;
    size_t index = task->node->step;
    if (task->attempt == NULL) {
        task->attempt = malloc(sizeof(*task->attempt));
        if (task->attempt == NULL) {
            return end_with(TASK_FAILED);
        }
        *task->attempt = (struct run_kube_attempt){.ctx = executor_step_ctx(exec, index),
                                                   .begin_ns = clock_mono_ns()};
        task->attempt->ctx.was_sent = logged != NULL && logged->steps[index].state == STEP_UNSURE;
        run_notify_step(exec, index, NULL);
    }
    struct run_turn turn = is_ending      ? end_with(TASK_INTERRUPTED)
                           : !begin(task) ? end_with(TASK_FAILED)
                                          : advance(exec, task);
    if (turn.state == TASK_ACTIVE) {
        report_progress(exec, task);
    } else {
        finish(exec, task, &turn);
    }
    return turn;
}
