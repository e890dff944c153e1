/*
 * run_postponed.c - consumers that could not be created, and that the run continues without.
 *
 * One consumer must not keep the other consumers, the other streams or the DNS flip waiting. The
 * run still ends as STOPPED and stays open, so that --resume tries these steps again.
 *
 * See:   run_step.c; tests/unit/actions/executor/test_run_postponed.c
 */
#include <stdio.h>
#include <stdlib.h>

#include "executor.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_errors.h"

#define TIMEOUTS_MOST 3 /* then the other consumers are not tried: each would cost as long */

/* A switchover's consumer step cannot wait: later steps need the old consumer deleted. */
static bool may_wait(const struct plan_step *step)
{
    return step_kind_has(step->kind, STEP_CREATES_CONSUMER) &&
           plan_step_value(step, "origin") == NULL;
}

bool run_postpone(struct executor *exec, size_t index, const struct step_ctx *ctx,
                  const struct journal_answer *outcome)
{
    struct run_postponed *postponed = &exec->postponed;
    bool is_general =
        ctx->is_retryable && (outcome->code == 0 || outcome->code == JS_ERR_NO_META_LEADER);
    if (!may_wait(ctx->step) || is_general) {
        return false;
    }
    size_t *steps = realloc(postponed->steps, (postponed->count + 1) * sizeof(*steps));
    if (steps == NULL) {
        return false;
    }
    if (postponed->count == 0) {
        text_copy(postponed->reason, sizeof(postponed->reason), ctx->text);
    }
    postponed->steps = steps;
    steps[postponed->count++] = index;
    postponed->timeouts += outcome->outcome == OUTCOME_UNKNOWN || ctx->is_retryable ? 1 : 0;
    return true;
}

/* Retention by interest would drop the messages of a consumer that is missing, and removing the
 * interim stream would delete a consumer that was not moved. */
static bool needs_postponed(const struct executor *exec, const struct plan_step *step)
{
    const char *interim = plan_step_value(step, PLAN_INTERIM);
    if (interim == NULL || step->kind == DO_ADOPT || step->kind == DO_VERIFY) {
        return false;
    }
    for (size_t i = 0; i < exec->postponed.count; i++) {
        const struct plan_step *other = &exec->options->steps[exec->postponed.steps[i]];
        if (other->kind == DO_ADOPT && text_equal(other->account, step->account) &&
            text_equal(plan_step_value(other, PLAN_INTERIM), interim)) {
            return true;
        }
    }
    return false;
}

bool run_is_postponed(struct executor *exec, size_t index)
{
    const struct plan_step *step = &exec->options->steps[index];
    bool is_untried =
        step->kind == DO_CONSUMER && may_wait(step) && exec->postponed.timeouts >= TIMEOUTS_MOST;
    bool is_it = is_untried || needs_postponed(exec, step);
    exec->postponed.untried += is_it ? 1 : 0;
    return is_it;
}

void run_report_postponed(const struct executor *exec)
{
    const struct run_postponed *postponed = &exec->postponed;
    struct run_report *report = exec->report;
    char id[ERR_TEXT_BYTES / 6], more[48] = "";
    size_t others = postponed->count - 1 + postponed->untried;
    report->step = postponed->steps[0];
    text_copy(id, sizeof(id), exec->options->steps[report->step].id);
    if (others > 0) {
        (void)snprintf(more, sizeof(more), " and %zu more", others);
    }
    (void)snprintf(report->text, sizeof(report->text),
                   "every step is done except %s%s. Remove the cause or create the consumer "
                   "yourself, then resume the run. The cause: %.250s",
                   id, more, postponed->reason);
    (void)text_drop_partial(report->text);
}
