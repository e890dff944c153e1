/*
 * live_run_impl.h - the state and functions that the live_run*.c files share.
 *
 * The event loop touches the run thread's members only inside a live_run_on_loop() call. While
 * steps execute, several threads make such calls, and only the loop may change those members.
 */
#ifndef FARSHORE_FAILOVER_LIVE_RUN_IMPL_H
#define FARSHORE_FAILOVER_LIVE_RUN_IMPL_H

#include <pthread.h>
#include <stdatomic.h>

#include <ev.h>

#include "farshore/actions/lock.h"
#include "farshore/actions/plan_hash.h"
#include "farshore/actions/run_copy.h"
#include "farshore/actions/run_custom.h"
#include "farshore/connect/dns_records.h"
#include "farshore/connect/operator.h"
#include "farshore/core/guards/guard_accepted.h"
#include "farshore/failover/live_run.h"
#include "farshore/failover/plan_query.h"
#include "farshore/session/session_state.h"

struct live_question;

struct live_run_own {
    const struct permit *permit;
    struct lock *lock;
    struct journal *journal;
    bool is_restore_due, awaits_rescue;
    char note[ERR_TEXT_BYTES]; /* for the run's result; "" none */
    bool spreads_after_rejoin; /* the regions get their locks and copies only after that step */
};

/* The loop changes it while steps run. */
struct live_run_outage {
    ev_timer timer;
    bool *is_done;      /* of each step; NULL while the regions are not watched */
    bool was_up[2];     /* the plan's `to` and `from`, at some time during the run */
    const char *region; /* whose outage has stopped the run; NULL if none */
};

struct live_run {
    struct live_run_order order;
    pthread_t thread, loop_thread;

    /* The queue of calls for the event loop, protected by the mutex. */
    pthread_mutex_t mutex;
    pthread_cond_t moved;
    ev_async mail;
    struct live_question *first, *last;
    bool has_ended;
    atomic_bool is_stopping; /* stop after the steps in progress; needs no mutex */
    /* A stop may cancel the DNS reads for the plan, but never a step's requests. live_run_stop()
     * cancels only if it sets is_dns_settled before the run's thread does, after those reads. */
    atomic_bool is_dns_settled;
    atomic_bool is_dns_cancelled; /* the providers' stop flag */

    /* The accounts' space after a rescue. The mutex protects both until the flag is set. */
    pthread_mutex_t usage_mutex;
    bool has_checked_usage;
    struct guard_report usage;

    /* The remaining members belong to the run's thread. */
    const struct model *model_copy; /* during live_run_on_copy(); else NULL */
    bool is_copy_partial;           /* that copy has only a part of the observer's state */
    char user[64], host[64];
    struct operator_link *link;
    struct api *api;
    const char *lock_region;          /* NULL means any region */
    struct plan_here here;            /* read only once, because the plan points into it */
    struct plan_live_facts received;  /* fetched for building the plan */
    struct dns_records *records;      /* NULL if there are none, or the run changes no DNS */
    struct dns_readings reported;     /* the DNS records as read before planning */
    struct run_kubernetes kubernetes; /* set after the confirmation is checked */
    struct run_custom custom;
    struct plan_facts facts;
    struct plan_waiver waivers[OPTIONS_LIST]; /* those of --waive and of the phrase */
    char *waived;                             /* storage for the ids of the phrase */
    struct guard_accepted accepted;           /* the reasons that the waivers cover */
    struct strbuf earlier_risks;              /* of the plan that printed the typed phrase */
    bool has_short_phrase;                    /* a short phrase has confirmed the new run's plan */
    struct strbuf risks; /* a line for each finding that failover.accept covers, for the journal */
    bool has_resumed;    /* the guards of a resumed run's first step were evaluated */
    bool has_resumed_kube; /* the same for its first Kubernetes step */
    char unrecorded[256];
    char hash[PLAN_HASH_BYTES];
    char remedy[GUARD_REMEDY_BYTES]; /* of the last guard evaluation; "" if it passed */
    char **remedies;                 /* one remedy for each step while steps run; may be NULL */
    bool has_listed;                 /* a step's blocking findings were already printed */
    struct live_run_stream *unfinished;
    size_t unfinished_count;
    struct plan *plan;
    struct plan judged;     /* `plan` with the steps to execute: the journal's if resumed */
    struct run_move *moves; /* space for one move record per stream */
    char run[JOURNAL_RUN_BYTES];
    /* The journal as reread after this process locked it; order.logged may be outdated. NULL for a
     * new run. */
    const struct journal_state *logged;
    struct run_copy *copy; /* the journal's copy on the servers; NULL while not locked */
    ev_timer share_pause, share_again; /* limits how often the loop publishes the run's state */
    bool is_share_due;
    long keeper;              /* process id of the fence watchdog; 0 if none */
    struct run_report report; /* set when the run ends */
    bool had_lock;
    struct live_run_own own;
    struct live_run_outage outage;
    bool has_created;      /* the step `setup` created one of farshore's own streams */
    bool has_released;     /* live_run_end_lockout() has published its events */
    bool lacks_keeper;     /* the fence watchdog failed to start */
    bool has_failed_again; /* as in evt_run */
    bool has_copy_error;   /* an error in copying the journal was already reported */
};

/* Wait for live_run_proceed(). False if the run was stopped before. */
bool live_run_await_session(struct live_run *live);

/* Call `question` on the event loop and wait for it to return. Any thread may do so. */
void live_run_on_loop(struct live_run *live, void (*question)(struct live_run *live, void *context),
                      void *context);

/* Call `work` on this thread, with a fresh copy of the model, because it takes too long for the loop. Only
 * the run's thread may do so, before the steps begin. Fails only without memory. */
enum fs_status live_run_on_copy(struct live_run *live,
                                void (*work)(struct live_run *live, void *context), void *context,
                                struct err *err);

/* The model to read in a function that live_run_on_loop() or live_run_on_copy() calls. */
const struct model *live_run_model(const struct live_run *live);

/* The body of the run's thread; `report` is set when it returns. */
void live_run_work(struct live_run *live);

/* Fetch fresh facts for a step and evaluate its guards: run_hooks' judge_death and judge. */
enum fs_status live_run_evaluate_death(void *context, size_t step, struct err *err);
enum fs_status live_run_evaluate(void *context, size_t step, bool *is_of_stream, struct err *err);
/* After the last step: keep the remedy of the step at which the run stopped. */
void live_run_take_remedy(struct live_run *live);
/* The run_hooks.bytes callback: the size of the step's stream, or -1 if unknown. */
int64_t live_run_bytes(void *context, size_t step);
uint32_t live_run_rank(void *context, size_t step);

/* The run_hooks.served callback: checks that the name servers return the flipped records. */
enum fs_status live_run_served(void *context, const struct record_change *changes, size_t count,
                               char *text, size_t text_bytes);

/* Build the plan and evaluate all of its guards. On ST_REFUSED, err names the obstacle. */
enum fs_status live_run_plan(struct live_run *live, struct err *err);

/* ---- live_run_resume.c: on the run's thread ---- */

/* Write the streams that the run leaves out as a value of --except. False if no plan with that option
 * could continue the run. */
bool live_run_list_excepted(const struct live_run *live, struct strbuf *out);

/* Before opening the journal, merge the entries that another machine added to its copy on the
 * servers. Returns ST_END if that machine has ended the run. */
enum fs_status live_run_update_journal(struct live_run *live, const struct permit *permit,
                                       struct err *err);
/* With the lock held, correct the journal's step states to match the servers' actual state. */
enum fs_status live_run_settle(const struct live_run *live, struct journal *journal,
                               struct err *err);

/* ---- live_run_waivers.c: the first on the run's thread, the others where live_run_model() may be read ---- */

/* Load the waivers and accepted findings from the form, or from the resumed run's journal. */
void live_run_take_waivers(struct live_run *live);

/* Call before each guard evaluation. At the start or resume of a run, it records the current
 * findings that --waive covers as accepted. */
void live_run_accept(struct live_run *live, const struct plan *plan, size_t step);
/* Call with a new run's report of all guards: record what a typed short phrase has waived. */
void live_run_accept_phrase(struct live_run *live, const struct guard_report *report);
/* Call after each guard evaluation, to un-waive the findings that were never accepted, and to waive
 * the risks that were. */
void live_run_limit_waivers(const struct live_run *live, size_t step, struct guard_report *report);
/* Call with the report that allowed a new run: record what failover.accept has covered. */
void live_run_record_risks(struct live_run *live, const struct guard_report *report);
/* Send each blocking finding to the `waiting` hook, except the first, which is the run's result. */
void live_run_list_obstacles(struct live_run *live, const struct guard_report *report);

/* ---- live_run_kube.c: on the run's thread ---- */

/* Fill in live->kubernetes for the steps that are run. Fails only without memory. */
enum fs_status live_run_open_clusters(struct live_run *live, struct err *err);
void live_run_close_clusters(struct live_run *live);
/* After the steps: start the Kubernetes watchdog if this journal leaves it work, and say so in the report. */
void live_run_start_kube_watchdog(struct live_run *live, const char *journal_path);

/* ---- live_run_lockout.c: on the run's thread ---- */

/* If a dead region's connections keep the logins out, release them. The guards report a failure. */
void live_run_end_lockout(struct live_run *live);

/* ---- live_run_custom.c ---- */

struct run_custom live_run_custom(struct live_run *live);

/* ---- live_run_own.c: farshore's own streams in both regions ---- */

/* Set what the lock needs to know about the plan. */
void live_run_prepare_lock(const struct live_run *live, struct lock_options *options);

/* With the lock, before the first step: restore them in a failover, and complete them before a move. */
void live_run_own_begin(struct live_run *live, const struct permit *permit, struct lock *lock,
                        struct journal *journal);

/* Before each step, on its thread: do what had to wait until a rescue has made a meta leader. */
void live_run_own_prepare(struct live_run *live, size_t step);

/* Add what happened to the run's result. */
void live_run_own_end(struct live_run *live);

/* Pass a line to the hook `waiting`, on the loop. Any thread may call it. */
void live_run_say_waiting(struct live_run *live, const char *text);

/* ---- live_run_outage.c: a region that dies during a planned move ---- */

/* On the run's thread, around the steps. The end puts the outage into the report and the remedy. */
void live_run_outage_begin(struct live_run *live);
void live_run_outage_end(struct live_run *live);

/* ---- live_run_unseen.c ---- */

/* After a failover's steps: post the dead streams that the model lacks, and count them in the report. */
void live_run_find_unseen(struct live_run *live);

/* On the loop's thread. */
void live_run_outage_note(struct live_run *live, const struct run_news *news);
enum verdict live_run_verdict_of(const struct live_run *live, const char *name);

/* ---- live_run_setup.c: the step `setup`, on the run's thread ---- */

/* For live_run_on_loop(): set the servers of a struct own_streams_options. */
void live_run_count_servers(struct live_run *live, void *context);

/* Create farshore's own streams if the run begins with that step. ST_OK: the lock can be taken. */
enum fs_status live_run_setup(struct live_run *live, const struct permit *permit,
                              struct journal *journal, struct err *err);

/* Across domains: record the locks that the run has lacked in the journal, or with NULL in its result. */
void live_run_note_lock_gaps(struct live_run *live, struct lock *lock, struct journal *journal);

/* True if the operator has just waived the finding about two runs that each held one lock. */
bool live_run_acknowledges_split(const struct live_run *live);

/* ---- live_run_events.c: onto the bus; the first two on the run's thread, the last on the loop's ---- */

/* Publish the run and its steps. The lock is held by then, except for a --reread run. */
void live_run_emit_begin(struct live_run *live);
void live_run_emit_step(void *context, const struct run_news *news); /* run_hooks.on_progress */
void live_run_emit_end(struct live_run *live);

/* The run's result as the state that events carry. */
enum act_state live_run_state_of(const struct live_run *live);

/* ---- live_run_events.c: publishing the run to other machines ---- */

/* Start publishing. Call it on the run's thread, after taking the lock. */
void live_run_share_begin(struct live_run *live, const struct permit *permit, struct lock *lock,
                          const struct journal *journal);
/* Publish the run's changed state. Call it on the loop's thread. */
void live_run_share(struct live_run *live);
/* Publish the result. Call it on the run's thread, after `report` is set. */
void live_run_share_end(struct live_run *live);
/* Publish the result in a journal that has ended, in case its process died before it could. */
void live_run_share_ended(struct live_run *live, const struct permit *permit,
                          const struct journal_state *logged);

#endif
