/*
 * run.h - execute a plan's steps: check the guards, read, send, verify, journal.
 *
 * A step that is already satisfied sends no request. After a request, the servers are polled until
 * they show its effect; a missing reply proves nothing. A run that is killed at any point can be
 * resumed from its journal and reaches the same end state.
 *
 * Thread  the run's own, which blocks. Hooks are called concurrently, on it and on its workers.
 * Source  docs/develop/stored-formats.md "Journal"; core/plan/plan_step.h defines when a step is satisfied
 */
#ifndef FARSHORE_ACTIONS_RUN_H
#define FARSHORE_ACTIONS_RUN_H

#include <stdatomic.h>
#include <stddef.h>

#include "farshore/actions/api.h"
#include "farshore/actions/journal_state.h"
#include "farshore/core/formats/outcome_counts.h"
#include "farshore/core/plan/plan_step.h"
#include "farshore/providers/provider.h"

/* A worker has at most two requests in flight, and the servers' JetStream API queue holds 10,000. */
#define RUN_PARALLEL_DEFAULT 64
#define RUN_PARALLEL_MOST 256

struct run_news {
    size_t step;
    const struct plan_step *plan;
    bool has_ended; /* if false, the step starts or text reports progress; outcome is not set */
    bool is_undone; /* the step was undone and counts as not started; the rest is not set */
    enum outcome outcome;
    int64_t code; /* the server's err_code; 0 if none */
    int64_t took_ns;
    const char *text;
    const char *counts; /* the numbers of the text (outcome_counts.h); NULL none */
};

struct run_hooks {
    void *context;
    /* Check this step's guards. On failure err names the guard; ST_TIMEOUT means that waiting may
     * help. *is_of_stream is set if the failure concerns only one stream. NULL: no guards. */
    enum fs_status (*judge)(void *context, size_t step, bool *is_of_stream, struct err *err);
    /* Check that a silent region is really dead, before a step deletes an origin there. */
    enum fs_status (*judge_death)(void *context, size_t step, struct err *err);
    void (*on_progress)(void *context, const struct run_news *news); /* may be NULL */
    void (*reached)(void *context, const char *point);               /* as in struct api_right */
    /* Check that all name servers of the zone return each change's `after`; text says how many do.
     * Returns ST_OK; ST_AGAIN if not yet; ST_UNSUPPORTED if they are not queried. May be NULL. */
    enum fs_status (*served)(void *context, const struct record_change *changes, size_t count,
                             char *text, size_t text_bytes);
    /* The size of the stream that the step copies; -1, or NULL: unknown. */
    int64_t (*bytes)(void *context, size_t step);
    /* The place of the step's stream in failover.priority. NULL: all are equal. */
    uint32_t (*rank)(void *context, size_t step);
    /* At the end, for each stream that failed or was rolled back: where it stopped, and why. May be NULL. */
    void (*unfinished)(void *context, const struct plan_step *step, const char *text);
    /* As run_copy_await(), before a step that another machine must not repeat. NULL: no wait. */
    enum fs_status (*await_copy)(void *context, bool is_required, struct err *err);
    /* Start the fence watchdog (keeper.h) and report the result in text. NULL: no watchdog. */
    void (*keep)(void *context, char *text, size_t text_bytes);
};

/* A DNS provider and its name in the configuration. */
struct run_provider {
    const char *name;
    struct provider *provider; /* used only by the run until it ends */
};

struct kube_client;

/* A region's Kubernetes cluster, with the operator's identity. */
struct run_cluster {
    const char *region;
    struct kube_client *client; /* NULL: error says why */
    struct err error;
};

/* What the steps of core/plan/plan_kube.h need. */
struct run_kubernetes {
    struct run_cluster *clusters;
    size_t cluster_count;
    const char *run;    /* the run's id, by which a resumed run recognises its own requests */
    int64_t timeout_ns; /* of each request; also how long the streams wait for the freezes */
    bool is_left_out;   /* no further Kubernetes step runs, and DNS does not wait for them */
};

/* The record of a stream's move (core/formats/move.h). */
struct run_move {
    const char *account_key, *stream, *record;
};

/* All zero: the run neither stores nor drops any record. */
struct run_moves {
    const char *run;    /* its id */
    const char *region; /* the lock region; NULL for any */
    const struct run_move *rows;
    size_t count;
};

struct run_custom;

struct run_options {
    struct api *api;
    struct lock *lock;
    struct journal *journal;
    const struct permit *permit;
    const struct plan_step *steps;
    size_t step_count;
    size_t parallel; /* streams at a time; up to 1: all steps in their order, on this thread */
    size_t parallel_moves; /* streams that the servers move at a time, beside those; 0 is 1 */
    const char *from, *to; /* the regions whose link is paced (link_pace.h); NULL: none is */
    struct run_moves moves;
    int64_t planned_ns; /* UTC: when the servers were read for a new run's plan; 0 is now */
    const struct journal_state
        *logged;                    /* an interrupted run's, of the same steps; NULL: a new one */
    const atomic_bool *is_stopping; /* set it to stop after the steps in progress; may be NULL */
    int64_t max_wait_ns; /* how long a run that has sent a request waits for guards to pass */
    const struct run_provider *providers; /* for the DNS flip steps */
    size_t provider_count;
    const char *operator_; /* named in the comments of DNS changes; NULL if unknown */
    const char *outcome;   /* of the whole plan (core/plan/plan_outcome.h); NULL if unknown */
    struct outcome_counts outcome_counts; /* the numbers of that */
    struct run_kubernetes kubernetes;
    const struct run_custom *custom; /* run_custom.h; NULL: no command or HTTP step can run */
    struct run_hooks hooks;
    bool has_no_system_account; /* steps check what the account can see, and not each server */
    bool is_aborting; /* abort an interrupted switchover: only restore a half-moved stream */
    const char *const
        *skips; /* streams (stream_ref.h) whose steps are left out; the run stays open */
    size_t skip_count;
    /* The plan's value of --except, or ""; NULL if no plan with that option can continue this run. */
    const char *excepted;
};

enum run_result {
    RESULT_DONE,
    RESULT_STOPPED,
    RESULT_REFUSED, /* stopped before any request was sent */
};
extern const struct name_table names_run_result;

#define RUN_EXCEPT_BYTES 8192

/* What follows a run that has stopped. All zero: a resume may finish it. */
struct run_stop {
    bool is_lasting; /* a resume stops again, until someone removes the cause */
    /* The value of --except for a new plan that does the rest; "" if none would help. */
    char except[RUN_EXCEPT_BYTES];
};

/* The last such decision in the journal of an unfinished run. */
void run_read_stop(const struct journal_state *logged, struct run_stop *out);

struct run_report {
    enum run_result result;
    size_t step; /* at which it stopped */
    struct run_stop stop;
    char text[ERR_TEXT_BYTES];
    char counts[COUNTS_BYTES]; /* of RESULT_DONE: the numbers of the text */
};

/* Check that this build can execute every step. On ST_UNSUPPORTED, err names the step. */
enum fs_status run_check_steps(const struct plan_step *steps, size_t step_count, struct err *err);

/* Execute the steps. The journal is ended if all are done or nothing was ever sent. Otherwise it
 * stays open, so that the run can be resumed or abandoned. */
void run_steps(const struct run_options *options, struct run_report *report);

/* Check the UNSURE steps of an interrupted run, and mark the satisfied ones DONE. Sends no change
 * and ignores the lock, skips, max_wait_ns and guards; is_stopping ends it early. The run stays
 * open, and the result is STOPPED. */
void run_reread(const struct run_options *options, struct run_report *report);

/* The stream name within a step id, and its length. NULL if the step is not about one stream. */
const char *run_stream_of(const char *id, size_t *length);

/* Is the step about the stream that this reference (stream_ref.h) names? */
bool run_is_about(const struct plan_step *step, const char *ref);

/* ST_OK if the reference names exactly one stream of the run; else err says why, with candidates. */
enum fs_status run_check_skip(const struct journal_state *logged, const char *ref, struct err *err);

/* Cut the next id off the waivers of a run's confirmation phrase ("G4,G23:A,B,G25"), in place. The
 * run's steps show which commas belong to a stream's name. *rest is NULL after the last id. */
char *run_next_waiver(const struct journal_state *logged, char **rest);

#endif
