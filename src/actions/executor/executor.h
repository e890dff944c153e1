/*
 * executor.h - the state of a run in progress, for the files of the executor.
 */
#ifndef FARSHORE_ACTIONS_EXECUTOR_H
#define FARSHORE_ACTIONS_EXECUTOR_H

#include "actions/steps/step.h"
#include "farshore/actions/run.h"

#define TOLD_NS (5 * INT64_C(1000000000)) /* how long somebody may take to say what is so */

/* Consumer steps that failed, and that the run went on without. */
struct run_postponed {
    size_t *steps, count;
    size_t timeouts;             /* of those */
    size_t untried;              /* later steps that were left out because of them */
    char reason[ERR_TEXT_BYTES]; /* of the first */
};

struct executor {
    const struct run_options *options;
    struct run_report *report;
    size_t index;              /* of the step that is being made */
    bool has_sent;             /* a request of this run left, also before an interruption */
    struct step_value *values; /* read at earlier steps */
    bool is_announced;    /* dead servers are said to be there, for the fences: to be taken back */
    int64_t announced_ns; /* when that was said last; 0 not by this process */
    int64_t rescued_ns;   /* when the meta group's quorum was rescued; 0 unknown */
    bool is_rescue_unsure;
    bool is_guarded; /* a guard refused the present step */
    struct run_postponed postponed;
    bool asks_origins; /* a plan of minutes ago knows their configs; until one is silent */
};

/* Notify the hook that a step was taken back. */
void run_tell_undone(const struct executor *exec, size_t index);

/* Look until it is so, or for_ns are over. With is_told any answer will do. */
enum step_truth run_look_for(struct step_ctx *ctx, const struct step_ops *ops, int64_t for_ns,
                             bool is_told);

/* A step's body with the values that were read. */
enum fs_status run_fill(struct step_ctx *ctx, struct strbuf *out, struct err *err);
struct step_ctx executor_step_ctx(struct executor *exec, const struct plan_step *step);

/* Does the journal call it done, and is that enough? */
bool run_is_done(const struct run_options *options, size_t index);

/* Is the step of the stream that is left out? The way home of a failback bears its successor's name. */
bool run_is_skipped(const struct run_options *options, size_t index);

/* The present step has failed. Returns whether the run goes on without it. */
bool run_postpone(struct executor *exec, const struct step_ctx *ctx,
                  const struct journal_answer *outcome);
/* Must the step wait for one that was postponed? It is counted if so. */
bool run_is_postponed(struct executor *exec, size_t index);
/* Write the report's text. At least one step was postponed. */
void run_report_postponed(const struct executor *exec);

/* Of a stream that is on its way between two living regions when the run stops: its origin takes writes
 * again. Says so in the report. */
void run_give_back(struct executor *exec);

#endif
