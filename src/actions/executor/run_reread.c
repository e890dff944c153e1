/*
 * run_reread.c - what became of the steps that nobody read back, without sending anything.
 *
 * Why:   who comes to a run that stopped wants to know what is true before anything more is done.
 * Rules: what is so is DONE; anything else stays UNSURE, for its request may still be on its way.
 * See:   run.c; docs/JOURNAL.md
 */
#include <stdio.h>

#include "actions/steps/step_copy.h"
#include "executor.h"
#include "farshore/base/assert.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"

/* What somebody can be asked about: an announcement leaves no trace, and proves nothing later. */
static bool can_reread(const struct journal_step *step)
{
    const struct step_way *way = step_find(step->plan.kind);
    return step->state == STEP_UNSURE && way != NULL && way->look != NULL &&
           step->plan.kind != DO_ANNOUNCE && step->plan.kind != DO_WITHDRAW;
}

static bool reread_step(struct run *run, size_t index)
{
    struct stepping stepping = run_stepping(run, &run->options->steps[index]);
    struct journal_answer outcome = {.outcome = OUTCOME_UNKNOWN, .text = stepping.text};
    struct err err = {0};
    struct strbuf body;
    int64_t begin_ns = clock_mono_ns();
    stepping.was_sent = true;
    run->index = index;
    run_tell(run, index, NULL);
    strbuf_init(&body, alloc_heap());
    if (run_fill(&stepping, &body, &err) != ST_OK) {
        text_copy(stepping.text, sizeof(stepping.text), err.text);
    } else {
        stepping.body = body.text;
        bool is_so =
            run_look_for(&stepping, step_find(stepping.step->kind), TOLD_NS, false) == TRUTH_YES;
        outcome.outcome = is_so ? OUTCOME_OK : OUTCOME_UNKNOWN;
    }
    strbuf_destroy(&body);
    step_end(&stepping);
    outcome.took_ns = clock_mono_ns() - begin_ns;
    bool is_kept =
        journal_outcome(run->options->journal, stepping.step->id, &outcome, &err) == ST_OK;
    run_tell(run, index, &outcome);
    return is_kept && outcome.outcome == OUTCOME_OK;
}

static bool is_stopping(const struct run_options *options)
{
    return options->is_stopping != NULL && atomic_load(options->is_stopping);
}

void run_reread(const struct run_options *options, struct run_report *report)
{
    struct run run = {.options = options, .report = report};
    size_t unsure = 0, settled = 0;
    FS_ASSERT(options->story != NULL && options->story->step_count == options->step_count);
    *report = (struct run_report){.result = RESULT_STOPPED};
    run_take_story(&run, options->story);
    for (size_t i = 0; i < options->step_count && !is_stopping(options); i++) {
        if (can_reread(&options->story->steps[i])) {
            unsure++;
            settled += reread_step(&run, i) ? 1 : 0;
        }
    }
    step_values_free(&run.values);
    (void)snprintf(report->text, sizeof(report->text),
                   is_stopping(options) ? "reading was stopped: %zu of %zu UNSURE steps are done"
                   : unsure == 0        ? "no step is UNSURE: there was nothing to read"
                                 : "read again, and nothing sent: %zu of %zu UNSURE steps are done",
                   settled, unsure);
}
