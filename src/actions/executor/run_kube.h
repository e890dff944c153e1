/*
 * run_kube.h - the Kubernetes steps of a run, which have their own pool of workers.
 *
 * A worker runs one turn of a step (a read and at most one request), then takes the next step that
 * is due. Any number of steps can therefore wait at the same time.
 */
#ifndef FARSHORE_ACTIONS_RUN_KUBE_H
#define FARSHORE_ACTIONS_RUN_KUBE_H

#include <pthread.h>

#include "actions/steps/step.h"
#include "run_graph.h"

#define RUN_KUBE_WORKERS 16

struct executor;

enum run_task_state {
    TASK_UNSTARTED,
    TASK_ACTIVE,
    TASK_DONE,
    TASK_FAILED,
    TASK_INTERRUPTED, /* while it was active */
    TASK_HELD,        /* it will not start in this process */
};

/* What run_kube_step.c remembers from turn to turn. */
struct run_kube_attempt {
    struct step_ctx ctx;
    int64_t begin_ns;
    int64_t wait_ns;    /* when the wait for the goal began, or last made progress; 0 not yet */
    int64_t trouble_ns; /* since when every turn has had a setback; 0: the last had none */
    int64_t pause_ns;
    unsigned conflicts;
    bool is_judged;
    char reported[ERR_TEXT_BYTES]; /* the last progress message */
};

/* One Kubernetes step. Its worker owns `values`, `attempt` and `reason`. */
struct run_task {
    const struct run_kube_node *node;
    enum run_task_state state;
    bool is_taken; /* by a worker */
    bool may_have_changed;
    bool is_repeated; /* a finished refresh that runs again before DNS */
    int64_t due_ns;
    struct step_value *values;
    struct run_kube_attempt *attempt; /* while it is active */
    char *reason;                     /* of its failure; NULL if none */
};

/* Guarded by the executor's mutex. */
struct run_kube {
    struct run_task *tasks; /* one for each of graph.kube */
    size_t released;        /* the streams have got far enough for this many tasks to start */
    bool is_closed;         /* no more are released */
    pthread_cond_t changed;
    pthread_t threads[RUN_KUBE_WORKERS];
    size_t thread_count;
};

/* ---- run_kube.c: on the run's own thread ---- */

/* Returns false without memory. run_kube_end() frees it in either case. */
bool run_kube_begin(struct executor *exec);
void run_kube_end(struct executor *exec);

/* The streams are about to run the stage that begins at this step: start what may run beside it. */
void run_kube_release(struct executor *exec, size_t position);

/* True while a step that DNS waits for is unfinished. */
bool run_kube_is_busy(struct executor *exec);
/* Wait for the steps that DNS needs. If the DNS step at this position will then run, refresh the
 * secrets again: one may have been rotated while the run waited or was interrupted. */
void run_kube_prepare_dns(struct executor *exec, size_t position);
/* Wait for all steps and for the workers. */
void run_kube_join(struct executor *exec);

/* Under the mutex. Is a step before this position, which DNS needs, neither done nor left out on request? */
bool run_kube_holds_dns(const struct executor *exec, size_t position);

/* ---- run_kube_step.c ---- */

struct run_turn {
    enum run_task_state state; /* ACTIVE, DONE, FAILED or INTERRUPTED */
    int64_t due_ns;            /* of the next turn */
    bool has_sent;
    bool is_unavailable; /* it failed because its API server is unavailable */
};

/* is_ending: the run stops, so the step is only closed. */
struct run_turn run_kube_turn(struct executor *exec, struct run_task *task, bool is_ending);

/* ---- run_kube_report.c: after run_kube_join() ---- */

/* The first step that failed, else the first that did not end. NULL: the run can end without the others. */
const struct run_task *run_kube_find_unfinished(const struct executor *exec);

/* Append what the run leaves in the clusters, each part beginning with "; ". named is the failure
 * that the report already mentions, or NULL. */
void run_kube_put_notes(const struct executor *exec, const struct run_task *named,
                        struct strbuf *out);

#endif
