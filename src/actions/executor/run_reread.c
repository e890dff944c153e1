/*
 * run_reread.c - recheck UNSURE steps without sending changes; the satisfied ones become DONE.
 *
 * See:   include/farshore/actions/run.h
 */
#include <stdio.h>

#include "executor.h"
#include "farshore/base/assert.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"

/* True for an UNSURE step that a read can verify. An announcement leaves nothing to read. */
static bool can_reread(const struct journal_step *step)
{
    return step->state == STEP_UNSURE && step_ops_of(step->plan.kind)->check != NULL &&
           !step_kind_has(step->plan.kind, STEP_ANNOUNCES);
}

static bool reread_step(struct executor *exec, size_t index)
{
    struct step_ctx ctx = executor_step_ctx(exec, index);
    struct journal_answer outcome = {.outcome = OUTCOME_UNKNOWN, .text = ctx.text};
    struct err err = {0};
    int64_t begin_ns = clock_mono_ns();
    ctx.was_sent = true;
    run_notify_step(exec, index, NULL);
    TEXT_BUF(body);
    if (step_begin(&ctx, &err) != ST_OK || run_fill(&ctx, &body, &err) != ST_OK) {
        text_copy(ctx.text, sizeof(ctx.text), err.text);
    } else {
        ctx.body = body.text;
        /* Read a Kubernetes object only once: each read opens a new connection. */
        int64_t for_ns = step_kind_has(ctx.step->kind, STEP_IN_KUBERNETES) ? 0 : CHECK_TIMEOUT_NS;
        bool is_so = run_find(&ctx, step_ops_of(ctx.step->kind), for_ns, false) == STEP_CHECK_YES;
        outcome.outcome = is_so ? OUTCOME_OK : OUTCOME_UNKNOWN;
    }
    step_end(&ctx);
    outcome.took_ns = clock_mono_ns() - begin_ns;
    outcome.counts = ctx.counts[0] != '\0' ? ctx.counts : NULL;
    bool is_kept = journal_outcome(exec->options->journal, ctx.step->id, &outcome, &err) == ST_OK;
    run_notify_step(exec, index, &outcome);
    return is_kept && outcome.outcome == OUTCOME_OK;
}

void run_reread(const struct run_options *options, struct run_report *report)
{
    AUTO(executor_end) struct executor exec = {0};
    size_t unsure = 0, settled = 0;
    FS_ASSERT(options->logged != NULL);
    *report = (struct run_report){.result = RESULT_STOPPED};
    if (!executor_begin(&exec, options, report)) {
        return;
    }
    for (size_t i = 0; i < options->step_count && !run_is_stopping(&exec); i++) {
        if (can_reread(&options->logged->steps[i])) {
            unsure++;
            settled += reread_step(&exec, i) ? 1 : 0;
        }
    }
    (void)snprintf(
        report->text, sizeof(report->text),
        run_is_stopping(&exec) ? "the recheck was stopped: %zu of %zu UNSURE steps are done"
        : unsure == 0          ? "no step is UNSURE: there is nothing to recheck"
                      : "rechecked without changing anything: %zu of %zu UNSURE steps are done",
        settled, unsure);
}
