/*
 * live_run_impl.h - what the files of a run share.
 *
 * Members of the run's thread are looked at by the loop only while it is asked. While steps run, several
 * threads ask: then only the loop changes them.
 */
#ifndef FARSHORE_FAILOVER_LIVE_RUN_IMPL_H
#define FARSHORE_FAILOVER_LIVE_RUN_IMPL_H

#include <pthread.h>
#include <stdatomic.h>

#include <ev.h>

#include "connect/dns_records.h"
#include "connect/operator.h"
#include "failover/prepare/plan_query.h"
#include "farshore/actions/lock.h"
#include "farshore/actions/plan_hash.h"
#include "farshore/actions/run_copy.h"
#include "farshore/actions/run_custom.h"
#include "farshore/core/guard_accepted.h"
#include "live_run.h"
#include "session/session_state.h"

struct live_question;

struct live_run {
    struct live_run_order order;
    pthread_t thread;

    /* What is asked of the loop, under the mutex. */
    pthread_mutex_t mutex;
    pthread_cond_t moved;
    ev_async mail;
    struct live_question *first, *last;
    bool has_ended;
    atomic_bool is_stopping; /* after the steps in progress; without the mutex */
    /*
     * A stop may cancel the plan's DNS reads, but never a step's requests. The first to set
     * is_dns_settled decides: live_run_stop() cancels, or the run's thread has read all it needs.
     */
    atomic_bool is_dns_settled;
    atomic_bool is_dns_cancelled; /* the providers' stop flag */

    /* The run's thread's. */
    char user[64], host[64];
    struct operator_link *link;
    struct api *api;
    const char *lock_region;          /* NULL any */
    struct plan_here here;            /* read once, as the plan borrows of it */
    struct plan_live_facts received;  /* for the plan */
    struct dns_records *records;      /* NULL: none is configured, or concerned */
    struct dns_readings reported;     /* before the plan was made */
    struct run_kubernetes kubernetes; /* from the confirmation on */
    struct run_custom custom;
    struct plan_facts facts;
    struct plan_waiver
        waivers[OPTIONS_LIST];      /* of an interrupted run: those it was confirmed with */
    char *waived;                   /* their words */
    struct guard_accepted accepted; /* the reasons that the waivers cover */
    bool has_resumed;               /* the guards of a resumed run's first step were evaluated */
    bool has_resumed_kube;          /* and those of its first Kubernetes step */
    char unrecorded[256];
    char hash[PLAN_HASH_BYTES];
    char remedy[GUARD_REMEDY_BYTES]; /* of the last judgement; "": nothing stood in the way */
    char **remedies;                 /* the same for each step, while they run; NULL none */
    bool has_listed;                 /* the obstacles of a step */
    struct live_run_stream *unfinished;
    size_t unfinished_count;
    struct plan *plan;
    struct plan
        judged; /* the same with the steps that are run: of an interrupted run its journal's */
    struct run_move *moves; /* room for the record of each stream */
    char run[JOURNAL_RUN_BYTES];
    /* As the journal tells it since it is ours: the order's own may be old. NULL: a new run. */
    const struct journal_state *logged;
    struct run_copy *copy; /* for all others; NULL before the lock, and behind the end */
    ev_timer share_pause;  /* the loop's: the state is not shared again while it runs */
    bool is_share_due;
    long keeper;              /* process that was left behind; 0 none */
    struct run_report report; /* in the end */
    bool had_lock;
    bool has_created;    /* one of farshore's own streams */
    bool lacks_keeper;   /* one should have been left behind */
    bool has_copy_error; /* it was said */
};

/* Run a question on the loop and wait for its end. Thread: any of the run's. */
void live_run_on_loop(struct live_run *live, void (*question)(struct live_run *live, void *context),
                      void *context);

/* The thread's whole work; `report` is set when it returns. */
void live_run_work(struct live_run *live);

/* What a step needs to know right now, then its guards: run_hooks' judge. */
enum fs_status live_run_evaluate_death(void *context, size_t step, struct err *err);
enum fs_status live_run_evaluate(void *context, size_t step, bool *is_of_stream, struct err *err);
/* After the last step: keep the remedy of the step at which the run stopped. */
void live_run_take_remedy(struct live_run *live);
/* run_hooks' bytes. */
int64_t live_run_bytes(void *context, size_t step);

/* What users see of a flip: run_hooks' served. */
enum fs_status live_run_served(void *context, const struct record_change *changes, size_t count,
                               char *text, size_t text_bytes);

/* Make the plan and judge all of its guards. ST_REFUSED: err names what stands in the way. */
enum fs_status live_run_plan(struct live_run *live, struct err *err);

/* ---- live_run_resume.c: on the run's thread ---- */

/* Before the journal is opened: take over what another machine has added to its copy. ST_END: it has ended there. */
enum fs_status live_run_update_journal(const struct live_run *live, struct err *err);
/* Under the lock: correct the states of the journal's steps by what the servers show. */
enum fs_status live_run_settle(const struct live_run *live, struct journal *journal,
                               struct err *err);

/* ---- live_run_waivers.c: the first on the run's thread, the others on the loop's ---- */

/* Take over the waivers and accepted reasons of the form or of the interrupted run. */
void live_run_take_waivers(struct live_run *live);
/* Before each evaluation: at a confirmation or a resume, accept the present reasons of --waive. */
void live_run_accept(struct live_run *live, const struct plan *plan, size_t step);
/* After each evaluation: a reason that was not accepted is not waived. */
void live_run_limit_waivers(const struct live_run *live, struct guard_report *report);
/* Pass on every obstacle but the first, which is the text of the run's end. */
void live_run_list_obstacles(const struct live_run *live, const struct guard_report *report);

/* ---- live_run_kube.c: on the run's thread ---- */

/* Fill in live->kubernetes for the steps that are run. Fails only without memory. */
enum fs_status live_run_open_clusters(struct live_run *live, struct err *err);
void live_run_close_clusters(struct live_run *live);

/* ---- live_run_custom.c ---- */

struct run_custom live_run_custom(struct live_run *live);

/* ---- live_run_setup.c: the step `setup`, on the run's thread ---- */

/* Create farshore's own streams if the run begins with that step. ST_OK: the lock can be taken. */
enum fs_status live_run_setup(struct live_run *live, const struct permit *permit,
                              struct journal *journal, struct err *err);

/* ---- live_run_events.c: onto the bus; the first two on the run's thread, the last on the loop's ---- */

/* All steps are known; the lock is ours, unless they are only read again. */
void live_run_emit_begin(struct live_run *live);
void live_run_emit_step(void *context, const struct run_news *news); /* run_hooks' told */
void live_run_emit_end(struct live_run *live);

/* How it ended, as events have it. */
enum act_state live_run_state_of(const struct live_run *live);

/* ---- live_run_events.c: to whoever looks from elsewhere ---- */

/* The lock is ours. Thread: the run's. */
void live_run_share_begin(struct live_run *live, const struct permit *permit,
                          const struct journal *journal);
/* Something changed. Thread: the loop's. */
void live_run_share(struct live_run *live);
/* Behind the last step; the report is there. Thread: the run's. */
void live_run_share_end(struct live_run *live);

#endif
