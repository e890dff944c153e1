/*
 * executor.h - the state of a run in progress, for the files of the executor.
 *
 * Thread  several workers share it. Each group of members names the mutex that guards it.
 */
#ifndef FARSHORE_ACTIONS_EXECUTOR_H
#define FARSHORE_ACTIONS_EXECUTOR_H

#include <pthread.h>

#include "actions/steps/step.h"
#include "farshore/actions/run.h"
#include "farshore/base/file.h"
#include "run_graph.h"
#include "run_kube.h"

#define CHECK_TIMEOUT_NS                                                                           \
    (5 * INT64_C(1000000000)) /* how long somebody may take to say what is so */

/* Consumer steps that failed, and that the run went on without. */
struct run_postponed {
    size_t *steps, count;
    size_t timeouts;             /* of those */
    size_t untried;              /* later steps that were left out because of them */
    char reason[ERR_TEXT_BYTES]; /* of the first */
};

/* What became of a stream that stopped between its fence and its promotion. */
enum run_rollback {
    ROLLBACK_NONE,   /* it did not stop there, or its region is dead */
    ROLLBACK_DONE,   /* the origin or its successor accepts writes */
    ROLLBACK_FAILED, /* neither does */
};

/* It belongs to the worker that runs the lane's present batch. */
struct run_lane {
    struct step_value *values; /* read at earlier steps */
    size_t stopped;            /* the step at which it was left; RUN_NONE: it goes on */
    bool has_sent;             /* in this process */
    bool has_failed;           /* at that step; else it was skipped, or the run stopped */
    enum run_rollback rollback;
    char *reason, *note; /* of the failure and of the rollback; NULL none */
};

struct executor {
    const struct run_options *options;
    struct run_report *report;
    struct run_graph graph;
    struct run_lane *lanes;
    size_t rescue;            /* the plan's rescue step; RUN_NONE */
    atomic_bool has_sent;     /* a request of this run left, also before an interruption */
    atomic_bool asks_origins; /* a plan of minutes ago knows their configs; until one is silent */

    pthread_mutex_t mutex;
    struct run_postponed postponed;
    size_t skipped;      /* steps */
    size_t failed_lanes; /* not counting RUN_LANE */
    size_t timeouts;     /* lanes that failed slowly since a step last succeeded */
    size_t halted;       /* the step whose failure keeps further batches from starting; RUN_NONE */
    bool has_left_dns;   /* a flip was left out because a stream or a Kubernetes step failed */
    struct run_kube kube;

    pthread_mutex_t announce_mutex;
    bool is_announced;    /* dead servers are said to be there, for the fences: to be taken back */
    int64_t announced_ns; /* when that was said last; 0 not by this process */

    pthread_mutex_t moves_mutex;
    bool has_records; /* the servers have those of this run's moves */

    pthread_mutex_t rescue_mutex;
    int64_t rescued_ns; /* when the meta group's quorum was rescued; 0 unknown */
    int64_t checked_ns; /* when a worker last made sure of it; 0 never */
};

/* ---- run.c ---- */

/* Returns false without memory. executor_end() frees it in either case. */
bool executor_begin(struct executor *exec, const struct run_options *options,
                    struct run_report *report);
void executor_end(struct executor *exec);
/* Where the values that the step reads are stored. */
struct step_value **executor_values_of(struct executor *exec, size_t index);

/* ---- run_schedule.c ---- */

/* Run every stage. A lane that does not reach its end has `stopped` afterwards. */
void run_stages(struct executor *exec);

/* ---- run_step.c ---- */

enum run_step_end {
    STEP_END_OK,          /* also a consumer that was postponed */
    STEP_END_INTERRUPTED, /* it was only waiting when the run was asked to stop */
    STEP_END_STREAM_REFUSED,
    STEP_END_STREAM_TIMED_OUT,
    STEP_END_RUN_FAILED, /* the cause is not in one stream */
};

struct run_step_result {
    enum run_step_end end;
    bool was_sent;
    char text[ERR_TEXT_BYTES]; /* unless OK: the step's id and the cause */
};

void run_step(struct executor *exec, size_t index, struct run_step_result *out);

/* The step's id and why it failed. err: of the journal, which is the cause if the outcome is OK. */
void run_describe_failure(const struct step_ctx *ctx, const struct journal_answer *outcome,
                          const struct err *err, char out[ERR_TEXT_BYTES]);

/* Notify the hook that a step begins; with an outcome: that it has ended. */
void run_notify_step(const struct executor *exec, size_t index,
                     const struct journal_answer *outcome);
/* Notify the hook that a step was taken back. */
void run_notify_undone(const struct executor *exec, size_t index);

/* Look until it is so, or for_ns are over. With is_told any answer will do. */
enum step_check run_find(struct step_ctx *ctx, const struct step_ops *ops, int64_t for_ns,
                         bool is_reported);

/* A step's body with the values that were read. */
enum fs_status run_fill(struct step_ctx *ctx, struct strbuf *out, struct err *err);
struct step_ctx executor_step_ctx(struct executor *exec, size_t index);
void run_clean_up(struct step_ctx *ctx);
bool run_is_stopping(const struct executor *exec);

/* Take back the announcements of dead servers, if there are any. */
void run_withdraw(struct executor *exec);

/* ---- run_choice.c ---- */

/* Does the journal call it done, and is that enough? */
bool run_is_done(const struct run_options *options, size_t index);

/* Is the step of the stream that is left out? The way home of a failback bears its successor's name. */
bool run_is_skipped(const struct run_options *options, size_t index);

/* ---- run_moves.c ---- */

/* Make sure that the servers have the records of the run's moves. ST_TIMEOUT: trying again may help. */
enum fs_status run_store_moves(void *executor, struct err *err);
/* After the last step: drop the records of the streams that need nothing more. */
void run_close_moves(const struct executor *exec);

/* ---- run_fetch.c ---- */

/* The file whose existence says that this journal was fetched, and not settled yet. */
void run_fetched_marker(const char *path, char out[FILE_PATH_BYTES]);

/* ---- run_postponed.c: under exec->mutex ---- */

/* The step has failed. Returns whether its lane goes on without it. */
bool run_postpone(struct executor *exec, size_t index, const struct step_ctx *ctx,
                  const struct journal_answer *outcome);
/* Must the step wait for one that was postponed? It is counted if so. */
bool run_is_postponed(struct executor *exec, size_t index);
/* Write the report's text. At least one step was postponed. */
void run_report_postponed(const struct executor *exec);

/* ---- run_report.c ---- */

/* Say in the report why the run is not whole. Returns false, and writes nothing, if it is. */
bool run_report_unfinished(const struct executor *exec);
/* Write the text of a run that is whole. */
void run_report_done(const struct executor *exec);

/* ---- rollback.c ---- */

/*
 * A lane stops at this step. If its stream is on its way between two living regions, the origin takes writes again.
 *
 * was_sent  a request of that step may have left.
 * note      receives what became of the stream, beginning with "; ".
 */
enum run_rollback run_give_back(struct executor *exec, size_t stopped, bool was_sent,
                                char note[ERR_TEXT_BYTES]);

#endif
