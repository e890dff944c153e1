/*
 * executor.h - the state of a run in progress, for the files of the executor.
 *
 * Thread  several workers share it. Each group of members names the mutex that guards it.
 */
#ifndef FARSHORE_ACTIONS_EXECUTOR_H
#define FARSHORE_ACTIONS_EXECUTOR_H

#include <pthread.h>

#include "actions/client/stream_bridge.h"
#include "actions/steps/step.h"
#include "farshore/actions/run.h"
#include "farshore/base/file.h"
#include "run_graph.h"
#include "run_kube.h"

#define CHECK_TIMEOUT_NS (5 * INT64_C(1000000000)) /* how long a check may get no response */

/* Consumer steps that failed, and that the run continued without. */
struct run_postponed {
    size_t *steps, count;
    size_t timeouts;             /* how many of them timed out */
    size_t untried;              /* later steps that were left out because of them */
    char reason[ERR_TEXT_BYTES]; /* why the first one failed */
};

/* The result of rolling back a stream that stopped between its fence and its promotion. */
enum run_rollback {
    ROLLBACK_NONE,   /* it did not stop there, its region is dead, or the lock is lost */
    ROLLBACK_DONE,   /* the origin or the promoted stream accepts writes */
    ROLLBACK_UNSURE, /* the origin accepts writes, but its unanswered fence can still arrive */
    ROLLBACK_FAILED, /* neither stream accepts writes */
};

/* A turn on the link between the regions. */
struct link_turn {
    const struct plan_step *step; /* that crosses the link; NULL before the first */
    struct link_ticket ticket;
};

/* The state of a lane (run_graph.h), owned by the worker that runs its current batch. */
struct run_lane {
    struct step_value *values; /* read at earlier steps */
    struct step_handoff handoff;
    struct link_turn turn; /* unused in RUN_LANE, whose steps may run side by side */
    size_t stopped;        /* the step at which it stopped; RUN_NONE if it has not */
    bool has_sent;         /* it sent a request in this process */
    bool has_failed;       /* that step failed; else it was skipped, or the run stopped */
    bool is_lasting;       /* its failure is the stream's own, and will not pass by itself */
    bool has_lasting_halt; /* its failure halts the run, and will not pass by itself */
    enum run_rollback rollback;
    char *reason, *note; /* failure and rollback messages; NULL if none */
};

/* The step that makes the quorum last, which a thread may run out of turn. */
struct run_peer_removal {
    size_t index; /* RUN_NONE if it is not to run */
    pthread_t thread;
    bool has_thread, has_run;
    atomic_bool is_claimed;       /* by that thread, or by the plan's order */
    size_t steps_left;            /* that it must follow; under exec->mutex, like `failure` */
    size_t updates_left;          /* of dead streams, which the servers refuse once flagged */
    size_t deletes_left;          /* of origins, if its server is only safe without them */
    char failure[ERR_TEXT_BYTES]; /* why it failed; else empty */
};

struct executor {
    const struct run_options *options;
    struct run_report *report;
    struct run_graph graph;
    struct run_lane *lanes;
    struct move_space *space; /* during run_stages(); else NULL */
    struct link_pace *link;   /* may be NULL */
    size_t rescue;            /* the plan's rescue step; RUN_NONE */
    int64_t begun_ns;         /* as run_begun_ns in struct step_ctx */
    int64_t planned_ns;       /* as in struct api_right */
    atomic_bool has_sent;     /* this run sent a request, possibly before it was resumed */
    /* A run that is resumed, or drains running origins, reads their configs until one does not reply. */
    atomic_bool rereads_origins;
    _Atomic int64_t silent_ns; /* see struct step_ctx */
    atomic_int spare_threads;  /* see step_each.h */
    atomic_int copies;         /* CLONE steps in progress that copy more than a few bytes */

    pthread_mutex_t mutex;
    struct run_postponed postponed;
    size_t skipped;      /* number of skipped steps */
    size_t failed_lanes; /* not counting RUN_LANE */
    size_t timeouts;     /* lanes that timed out since a step last succeeded */
    size_t halted;       /* the step whose failure keeps further batches from starting; RUN_NONE */
    bool has_left_dns;   /* a flip was left out because a stream or a Kubernetes step failed */
    atomic_bool has_left_own_steps; /* the cutover or a server's removal was left out */
    bool has_left_clients;          /* a DISCONNECT was left out; written only between stages */
    struct run_kube kube;
    struct run_peer_removal peer_removal;
    struct stream_bridges bridges;
    bool had_bridges; /* some were still open when the run stopped */

    pthread_mutex_t announce_mutex;
    /* dead servers are announced as online for the fences; withdraw this later */
    bool is_announced;
    int64_t announced_ns; /* time of the last announcement; 0 if not by this process */

    pthread_mutex_t moves_mutex;
    bool has_records;            /* this run's move records are stored on the servers */
    bool is_replaced_settled;    /* the gates' record is stored, or was refused */
    struct err replaced_refusal; /* why it was refused; else empty */

    pthread_mutex_t rescue_mutex;
    int64_t rescued_ns; /* when the meta group's quorum was rescued; 0 if unknown */
    int64_t checked_ns; /* when a worker last verified the quorum; 0 never */
};

/* ---- run.c ---- */

/* Returns false without memory. executor_end() frees it in either case. */
bool executor_begin(struct executor *exec, const struct run_options *options,
                    struct run_report *report);
void executor_end(struct executor *exec);
/* Has the run lost its lock? Another process may then have changed what this one last saw. */
bool executor_has_lost_lock(const struct executor *exec);
/* Where the values that the step reads are stored. */
struct step_value **executor_values_of(struct executor *exec, size_t index);

/* ---- run_outcome.c ---- */

/* Write the outcome of a completed run (core/formats/run_outcome.h) to an empty buffer, and its
 * counts to the report. */
void run_put_outcome(const struct executor *exec, struct strbuf *out);

/* ---- run_schedule.c ---- */

/* Run every stage. A lane that does not reach its end has `stopped` afterwards. */
void run_stages(struct executor *exec);

/* ---- run_step.c ---- */

/* A rescued meta quorum lasts only five minutes. Renew it for this step if it has lapsed. */
void run_hold_quorum(struct executor *exec, size_t index, bool is_unsure);

enum run_step_end {
    STEP_END_OK,          /* also for a postponed consumer step */
    STEP_END_INTERRUPTED, /* it was only waiting when the run was asked to stop */
    STEP_END_STREAM_REFUSED,
    STEP_END_STREAM_TIMED_OUT,
    STEP_END_RUN_FAILED, /* the cause is not in one stream */
};

struct run_step_result {
    enum run_step_end end;
    bool was_sent;
    bool is_lasting;           /* a failure that another attempt would meet again */
    char text[ERR_TEXT_BYTES]; /* unless OK: the step's id and the cause */
};

struct run_group; /* steps that run side by side: run_consumers.c */

void run_step(struct executor *exec, size_t index, struct run_step_result *out);
/* The same as one step of a group, which may be NULL. */
void run_step_in(struct executor *exec, struct run_group *group, size_t index,
                 struct run_step_result *out);

/* Write the step's id and why it failed. With an OK outcome, the cause is err (the journal). */
void run_describe_failure(const struct step_ctx *ctx, const struct journal_answer *outcome,
                          const struct err *err, char out[ERR_TEXT_BYTES]);

/* Notify the hook that a step begins; with an outcome: that it has ended. */
void run_notify_step(const struct executor *exec, size_t index,
                     const struct journal_answer *outcome);
/* Notify the hook that a step was undone. */
void run_notify_undone(const struct executor *exec, size_t index);

/* Poll check() until it is YES or for_ns has passed. With is_reported, NO also ends the wait. */
enum step_check run_find(struct step_ctx *ctx, const struct step_ops *ops, int64_t for_ns,
                         bool is_reported);

/* Render a step's body, filling in the values that earlier steps read. */
enum fs_status run_fill(struct step_ctx *ctx, struct strbuf *out, struct err *err);
struct step_ctx executor_step_ctx(struct executor *exec, size_t index);
bool run_is_stopping(const struct executor *exec);

/* Withdraw the announcements of dead servers, if there are any. */
void run_withdraw(struct executor *exec);

/* ---- run_link.c ---- */

/* Set ctx->ticket if the step needs a turn. A step of RUN_LANE uses `own`, which the caller leaves. */
void run_link_prepare(struct executor *exec, size_t index, struct link_turn *own,
                      struct step_ctx *ctx);
void run_link_finish(const struct step_ctx *ctx);

/* ---- run_consumers.c ---- */

/* Run the step at *index, and beside it the consumer steps like it that follow before `end`. Returns
 * the last step that was run. If some failed, *index becomes the first of those, and out its result. */
size_t run_step_with_alike(struct executor *exec, size_t *index, size_t end,
                           struct run_step_result *out);
/* Evaluate the step's guards once, unless they have just passed for its group, which may be NULL. */
enum fs_status run_judge(const struct executor *exec, struct run_group *group, size_t index,
                         bool *is_of_stream, struct err *err);
/* NULL without a group. */
struct consumer_lists *run_group_lists(struct run_group *group);

/* ---- run_choice.c ---- */

/* True if the journal shows the step as done, and it need not run again. */
bool run_is_done(const struct run_options *options, size_t index);

/* True if the options' skips exclude the step. In a failback, that includes the steps that are
 * named after the skipped stream's promoted stream. */
bool run_is_skipped(const struct run_options *options, size_t index);

/* ---- run_moves.c ---- */

/* Make sure that the servers have the records of the run's moves. ST_TIMEOUT: trying again may help. */
enum fs_status run_store_moves(void *executor, struct err *err);
/* After the last step: drop the records of the streams that need nothing more. */
void run_close_moves(const struct executor *exec);

/* ---- run_replaced.c ---- */

/* Before an origin is deleted: make sure that the gates can see which origins this run replaces.
 * ST_TIMEOUT: trying again may help. */
enum fs_status run_record_replaced(void *executor, struct err *err);
/* After the last step: drop the entries of the streams that are back in their region. */
void run_close_replaced(const struct executor *exec);
/* Add to the report's text if the record was refused. */
void run_report_replaced(const struct executor *exec);

/* ---- run_remove_peer.c ---- */

void run_peer_removal_begin(struct executor *exec);
/* End the thread. Returns true if it has done the step. */
bool run_peer_removal_join(struct executor *exec);
/* Under exec->mutex: must the step be left out, because an origin on its server may stay? */
bool run_peer_removal_is_unsafe(const struct executor *exec, size_t index);
/* Under exec->mutex: any step has ended. */
void run_peer_removal_note(struct executor *exec, const struct step_ctx *ctx, bool is_done);
/* Add to the report's text if the step failed. */
void run_report_peer_removal(const struct executor *exec);

/* ---- run_identity.c ---- */

/* Register the run's streams with the API client: those of its plan, and those that it created. */
void run_identity_begin(struct executor *exec);
/* Around each step. One that creates a stream decides by itself whether an existing one will do. */
void run_identity_open(const struct step_ctx *ctx);
void run_identity_close(const struct step_ctx *ctx, bool is_done);

/* ---- run_fetch.c ---- */

/* The path of the marker file for a journal that was fetched but not yet settled. */
void run_fetched_marker(const char *path, char out[FILE_PATH_BYTES]);

/* ---- run_postponed.c: under exec->mutex ---- */

/* Postpone a failed step if possible. Returns true if its lane continues without it. */
bool run_postpone(struct executor *exec, size_t index, const struct step_ctx *ctx,
                  const struct journal_answer *outcome);
/* True, and counted as untried, if the step must be left out because of postponed steps. */
bool run_is_postponed(struct executor *exec, size_t index);
/* Write the report's text. At least one step was postponed. */
void run_report_postponed(const struct executor *exec);

/* ---- run_stop.c ---- */

/* Fill in report->stop, after the last step. */
void run_decide_stop(const struct executor *exec);
/* Journal it, once the report has the step at which the run stopped. */
void run_journal_stop(const struct executor *exec);

/* ---- run_report.c ---- */

/* Report why the run is incomplete. Returns false, and writes nothing, if it is complete. */
bool run_report_unfinished(const struct executor *exec);
/* Write the report's text for a complete run. */
void run_report_done(const struct executor *exec);

/* ---- rollback.c ---- */

/*
 * Roll back a lane that stops at this step. If its stream is fenced but not promoted, and both
 * regions are up, restore the origin's subjects so that it accepts writes again.
 *
 * was_sent  a request of that step may have been sent.
 * note      receives the stream's resulting state, beginning with "; ".
 */
enum run_rollback run_give_back(struct executor *exec, size_t stopped, bool was_sent,
                                char note[ERR_TEXT_BYTES]);

#endif
