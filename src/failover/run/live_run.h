/*
 * live_run.h - a plan that is run beside a live session: the same in `farshore run` and in the console.
 *
 * The run has a thread of its own, which asks, locks, writes its journal and sends; the loop only
 * answers what it asks (plan and guards on the live model) and is never waited for longer than that.
 * Each state of the run and of its steps is an event on the session's bus before a hook hears of it:
 * whatever is drawn comes from the model (core/view_run.h, RUN_HERE).
 *
 *   live_run_begin() … told(), told() … ended(): then live_run_free()
 *
 * Thread  the loop's for everything here, hooks too.
 */
#ifndef FARSHORE_FAILOVER_LIVE_RUN_H
#define FARSHORE_FAILOVER_LIVE_RUN_H

#include "config/config_types.h"
#include "config/options.h"
#include "failover/prepare/plan_request.h"
#include "farshore/actions/journal_state.h"
#include "farshore/actions/run.h"
#include "session/session.h"

struct live_run;

/* A stream that failed, or whose fence was taken back. */
struct live_run_stream {
    char *stream; /* as in the ids of its steps */
    char *step;   /* at which it stopped */
    char *text;
};

struct live_run_end {
    enum run_result result; /* REFUSED: nothing was sent, but see has_created */
    const char *run;        /* its id; "" it came to none */
    const char *text;
    long keeper;        /* process that was left behind to fence again; 0 none */
    const char *remedy; /* of the guard that stopped it; NULL: no guard did */
    bool has_created;   /* the step `setup` created one of farshore's own streams */
    bool is_virtual;    /* its plan was a failover of virtual streams */
    const struct live_run_stream *unfinished;
    size_t unfinished_count;
};

/* What follows the end's text on a screen: "; nothing was sent" where that is true, else "". */
const char *live_run_end_suffix(const struct live_run_end *end);

struct live_run_hooks {
    void *context;
    /* A step begins, or has ended. NULL: nobody listens. */
    void (*on_progress)(void *context, const struct run_news *news);
    /* A line for the operator: what the run waits for before it plans (plan_wait.h), or a guard's finding
     * that it accepts or is refused for. NULL: it never waits. */
    void (*waiting)(void *context, const char *text);
    /* The last call; live_run_free() may be called in it. */
    void (*ended)(void *context, const struct live_run_end *end);
};

/*
 * What a move of `drill canary` borrows from the rehearsal, which was confirmed as a whole. Such a run
 * publishes neither its state nor its journal.
 */
struct live_run_canary {
    const struct permit *permit;
    struct lock *lock;
    const char *run;    /* that holds the lock */
    const char *folder; /* for the journal */
};

/* What is run. All that it points to lives until ended(). */
struct live_run_order {
    struct ev_loop *loop;
    struct session *session; /* started, and long enough ago to know something */
    const struct config *config;
    /* Only these are looked at: reason, confirm (the sentence as it was typed), hash (NULL: any),
     * assert_death, waive, parallel; with a story also skip and reread. */
    const struct options *options;
    struct plan_asked *asked;     /* verb, regions, streams, waivers */
    struct journal_state *logged; /* go on with this one: live_run_find(); NULL: a new run */
    /* The waived reasons that a form showed (guard_accepted_print()); NULL: those of the run's own plan. */
    const char *shown;
    const struct live_run_canary *canary; /* NULL: an ordinary run */
    struct live_run_hooks hooks;
};

/*
 * Begin. Plan and guards are made anew; whatever they refuse comes by ended().
 *
 * Returns  ST_OK; ST_NO_MEMORY or ST_IO: there will be no ended().
 */
enum fs_status live_run_begin(struct live_run **out, const struct live_run_order *order,
                              struct err *err);

/* Stop after the steps in progress. It can go on later. Also from a signal's watcher. */
void live_run_stop(struct live_run *live);

/* Free it. One that still runs is stopped and waited for: as long as its step takes. NULL is fine. */
void live_run_free(struct live_run *live);

/* ---- runs that were interrupted ---- */

/* If this machine has no journal of the run, get it from the servers. Waits; nats_lib_open() came first. */
enum fs_status live_run_fetch(const struct config *config, const char *run, struct err *err);

/*
 * Read a run's journal on this machine, and put its verb and regions into asked.
 *
 * run  its id.
 * Returns  ST_OK: journal_state_free() gives it back, after ended(); ST_NOT_FOUND; ST_CORRUPT;
 *          ST_INVALID for a run that this program cannot go on with.
 */
enum fs_status live_run_find(const char *run, struct plan_asked *asked, struct journal_state **out,
                             struct err *err);

/* Tell a session's bus of such a run: STOPPED, with its steps. For a console that starts. */
void live_run_emit_journal(struct session *session, const struct journal_state *logged);

/*
 * End such a run where it stopped: it never goes on. Only its journal is written, nothing is sent; then
 * a session is told.
 *
 * who      of it only operator_ and host are written.
 * out      the run as it was: journal_state_free().
 * Returns  ST_OK; ST_REFUSED while another process makes it; ST_INVALID when it has ended; ST_IO;
 *          ST_NOT_FOUND; ST_CORRUPT.
 * Thread   any, as for live_run_find(): the disk may let it wait.
 */
enum fs_status live_run_give_up(const char *run, const struct journal_head *who,
                                struct journal_state **out, struct err *err);
/* One that another process has ended since: as its journal says by now. */
void live_run_emit_ended(struct session *session, const struct journal_state *logged);
void live_run_emit_given_up(struct session *session, const struct journal_state *logged);

/* ST_OK if --run-again and --take-as-done name only unfinished command and HTTP steps of the run. */
enum fs_status live_run_check_decisions(const struct journal_state *logged,
                                        const struct options *options, struct err *err);

#endif
