/*
 * run.h - go through a plan's steps: judge, read, send, read back, write down.
 *
 * A step that is so already costs no request. After a request the servers are read until it is so;
 * no answer is no outcome. Killed anywhere, the same steps with what the journal tells of them go on
 * to the same end.
 *
 * Thread  the run's own, which waits. Hooks are called on it and on its workers, several at a time.
 * Source  docs/FORMATS.md "Journal"; core/plan_step.h says what "so" means
 */
#ifndef FARSHORE_ACTIONS_RUN_H
#define FARSHORE_ACTIONS_RUN_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>

#include "farshore/actions/api.h"
#include "farshore/actions/journal_state.h"
#include "farshore/core/plan_step.h"
#include "farshore/providers/provider.h"

/* A worker has at most two requests in flight, and the servers' JetStream API queue holds 10,000. */
#define RUN_PARALLEL_DEFAULT 64
#define RUN_PARALLEL_MOST 256

struct run_news {
    size_t step;
    const struct plan_step *plan;
    bool has_ended; /* else it begins, or text says how far it is; there is no outcome */
    bool is_undone; /* it was taken back, and counts as never made; nothing else is told */
    enum outcome outcome;
    int64_t code; /* the server's err_code; 0 none */
    int64_t took_ns;
    const char *text;
};

struct run_hooks {
    void *context;
    /* Do the guards of this step still hold? Not ST_OK: err says which does not; ST_TIMEOUT: time
     * alone may mend it. is_of_stream: set if only a stream is in the way. NULL: no guards. */
    enum fs_status (*judge)(void *context, size_t step, bool *is_of_stream, struct err *err);
    /* The same for a step that is about to delete an origin whose region is silent: is it dead? */
    enum fs_status (*judge_death)(void *context, size_t step, struct err *err);
    void (*on_progress)(void *context, const struct run_news *news); /* NULL: nobody listens */
    void (*reached)(void *context, const char *point);               /* as in struct api_right */
    /*
     * Do all servers of the zone answer each change's `after`? ST_OK; ST_AGAIN: not yet; ST_UNSUPPORTED: nobody
     * asks them. text says how many do. NULL: nobody asks.
     */
    enum fs_status (*served)(void *context, const struct record_change *changes, size_t count,
                             char *text, size_t text_bytes);
    /* The size of the stream that the step copies; -1, or NULL: unknown. */
    int64_t (*bytes)(void *context, size_t step);
    /* At the end, for each stream that failed or was rolled back: where it stopped, and why. May be NULL. */
    void (*unfinished)(void *context, const struct plan_step *step, const char *text);
    /* As run_copy_await(), before a step that another machine must not repeat. NULL: no wait. */
    enum fs_status (*await_copy)(void *context, bool is_required, struct err *err);
    /* Leave a keeper behind (keeper.h) and say so in text. NULL: none is left. */
    void (*keep)(void *context, char *text, size_t text_bytes);
};

/* Who serves DNS records, by its name in the configuration. */
struct run_provider {
    const char *name;
    struct provider *provider; /* the run's alone as long as it goes on */
};

struct kube_client;

/* A region's Kubernetes cluster, with the operator's identity. */
struct run_cluster {
    const char *region;
    struct kube_client *client; /* NULL: error says why */
    struct err error;
};

/* What the steps of core/plan_kube.h need. */
struct run_kubernetes {
    struct run_cluster *clusters;
    size_t cluster_count;
    const char *run;    /* the run's id, by which a resumed run recognises its own requests */
    int64_t timeout_ns; /* of each request; also how long the streams wait for the freezes */
    bool is_left_out;   /* no further Kubernetes step runs, and DNS does not wait for them */
};

/* The record of a stream's move (core/move.h). */
struct run_move {
    const char *account_key, *stream, *record;
};

/* All zero: the run neither stores nor drops any record. */
struct run_moves {
    const char *run;    /* its id */
    const char *region; /* that has the lock; NULL any */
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
    size_t parallel_moves; /* of those, streams that the servers move at a time; 0 is 1 */
    struct run_moves moves;
    const struct journal_state
        *logged;                    /* an interrupted run's, of the same steps; NULL: a new one */
    const atomic_bool *is_stopping; /* set: stop after the steps in progress; NULL never */
    int64_t
        max_wait_ns; /* how long a run that has sent something waits for guards that time mends */
    const struct run_provider *providers; /* of the flips among the steps */
    size_t provider_count;
    const char *operator_; /* who stands in their comments; NULL unknown */
    struct run_kubernetes kubernetes;
    const struct run_custom *custom; /* run_custom.h; NULL: no command or HTTP step can run */
    struct run_hooks hooks;
    bool has_no_system_account; /* steps check what the account can see, and not each server */
    bool is_aborting; /* of an interrupted switchover: only give a stream that is on its way back */
    const char *const
        *skips; /* streams (stream_ref.h) whose steps are left out; the run stays open */
    size_t skip_count;
};

enum run_result {
    RESULT_DONE,
    RESULT_STOPPED,
    RESULT_REFUSED, /* and no request of the run ever left */
};
extern const struct name_table names_run_result;

struct run_report {
    enum run_result result;
    size_t step; /* at which it stopped */
    char text[ERR_TEXT_BYTES];
};

/* Can each of them be made by this program? Ask before the run begins. ST_UNSUPPORTED names one. */
enum fs_status run_check_steps(const struct plan_step *steps, size_t step_count, struct err *err);

/*
 * Go through the steps. Ends the journal when all are done, or when nothing was ever sent; a run that
 * stopped in between stays open there, to go on or to be given up.
 */
void run_steps(const struct run_options *options, struct run_report *report);

/*
 * Only read what became of an interrupted run's UNSURE steps: what is so is DONE from then on. Nothing is
 * sent; lock, skip, patience and the judge are not used, is_stopping ends it. The run stays open, and the report STOPPED.
 */
void run_reread(const struct run_options *options, struct run_report *report);

/* The stream that a step's id names, so many bytes of it; NULL: it is about none, but about a server or all. */
const char *run_stream_of(const char *id, size_t *length);

/* Is the step about the stream that this reference (stream_ref.h) names? */
bool run_is_about(const struct plan_step *step, const char *ref);

/* ST_OK if the reference names exactly one stream of the run; else err says why, with candidates. */
enum fs_status run_check_skip(const struct journal_state *logged, const char *ref, struct err *err);

/*
 * Cut the next id off the waivers of a run's confirmation phrase ("G4,G23:A,B,G25"), in place. The
 * run's steps show which commas belong to a stream's name. *rest is NULL after the last id.
 */
char *run_next_waiver(const struct journal_state *logged, char **rest);

#endif
