/*
 * live_run.h - execute a plan alongside a live session, for `farshore run` and for the console.
 *
 * Each run has its own thread, which queries the servers, takes the lock, writes the journal and
 * sends the requests. The event loop only builds the plan and evaluates guards on the live model
 * when that thread asks it to.
 * Every state change of the run or a step is published on the session's bus before a hook is
 * called, so screens draw from the model alone (core/views/view_run.h, RUN_HERE).
 *
 * Call order: live_run_begin(), on_progress() repeatedly, ended(), live_run_free().
 * All functions and hooks run on the event loop's thread, unless noted.
 */
#ifndef FARSHORE_FAILOVER_LIVE_RUN_H
#define FARSHORE_FAILOVER_LIVE_RUN_H

#include "farshore/actions/journal_state.h"
#include "farshore/actions/run.h"
#include "farshore/config/config_types.h"
#include "farshore/config/options.h"
#include "farshore/failover/plan_request.h"
#include "farshore/session/session.h"

struct live_run;

/* A stream that failed, or whose fence was reverted. */
struct live_run_stream {
    char *stream; /* the name as it appears in step ids */
    char *step;   /* id of the step at which the stream stopped */
    char *text;
};

struct live_run_end {
    enum run_result result; /* REFUSED: nothing was sent, but see has_created */
    const char *run;        /* the run's id; "" if none was assigned */
    const char *text;
    long keeper;        /* process id of the fence watchdog; 0 if none */
    const char *remedy; /* advice of the guard that stopped the run; NULL if no guard did */
    bool has_created;   /* the step `setup` created one of farshore's own streams */
    bool is_virtual;    /* the plan was a failover of virtual streams */
    bool has_gates;     /* the region that the streams left starts through gates */
    const struct strategy *strategy;
    const struct live_run_stream *unfinished;
    size_t unfinished_count;
    const struct plan *plan;     /* NULL if none was made */
    const struct run_stop *stop; /* NULL if the run never began */
    const char *dead_region; /* its outage has stopped the run, and prevents a resume; or NULL */
};

/* What follows the end's text on a screen: "; nothing was sent" where that is true, else "". */
const char *live_run_end_suffix(const struct live_run_end *end);

struct live_run_hooks {
    void *context;
    /* Called when a step begins or ends. May be NULL. */
    void (*on_progress)(void *context, const struct run_news *news);
    /* Receives a line for the operator: what the run waits for before planning (plan_wait.h), or a
     * guard finding that is waived or blocks the run. If NULL, the run plans without waiting. */
    void (*waiting)(void *context, const char *text);
    /* The last hook to be called. It may call live_run_free(). */
    void (*ended)(void *context, const struct live_run_end *end);
};

/* A move within `drill canary` uses the drill's permit and lock, because the drill was confirmed as
 * a whole. Such a run publishes neither its state nor its journal. */
struct live_run_canary {
    const struct permit *permit;
    struct lock *lock;
    const char *run;    /* id of the run that holds the lock */
    const char *folder; /* for the journal */
};

/* The parameters of a run. Everything that they point to must stay valid until ended(). */
struct live_run_order {
    struct ev_loop *loop;
    struct session *session; /* must know the deployment, at the latest at live_run_proceed() */
    const struct config *config;
    /* Used here: reason, confirm (the typed confirmation phrase), hash (NULL accepts any plan),
     * assert_death, waive and parallel; for a resumed run also skip and reread. */
    const struct options *options;
    struct plan_asked *asked;     /* verb, regions, streams, waivers */
    struct journal_state *logged; /* the run to resume, from live_run_find(); NULL for a new run */
    /* The waived findings that the form showed (guard_accepted_print()). If NULL, waivers cover the
     * findings of the plan that the run builds. */
    const char *shown;
    const char *shown_risks;              /* short_phrase_put_risks() of that form, or NULL */
    const struct live_run_canary *canary; /* NULL: an ordinary run */
    bool is_early;                        /* the run only connects, until live_run_proceed() */
    struct live_run_hooks hooks;
};

/*
 * Start the run's thread, which rebuilds the plan and re-evaluates the guards. A refusal is
 * reported through ended().
 *
 * Returns ST_OK; or ST_NO_MEMORY or ST_IO, in which case ended() is never called.
 */
enum fs_status live_run_begin(struct live_run **out, const struct live_run_order *order,
                              struct err *err);

/* Let an early run plan. */
void live_run_proceed(struct live_run *live);

/* Stop after the steps in progress; the run can be resumed. A signal watcher may call this. */
void live_run_stop(struct live_run *live);

/* Free the run (may be NULL). An active run is stopped, which waits for its current steps. */
void live_run_free(struct live_run *live);

/* ---- runs that were interrupted ---- */

/* Download the run's journal from the servers if this machine has none. This blocks, and needs an
 * earlier nats_lib_open(). */
enum fs_status live_run_fetch(const struct config *config, const char *run, struct err *err);

/*
 * Read the local journal of the run with id `run`, and copy its verb and regions into `asked`. Free
 * *out with journal_state_free(), but not before ended().
 *
 * Returns ST_OK; ST_NOT_FOUND; ST_CORRUPT; ST_INVALID if this program cannot resume the run.
 */
enum fs_status live_run_find(const char *run, struct plan_asked *asked, struct journal_state **out,
                             struct err *err);

/* Publish an interrupted run and its steps on the bus as STOPPED. A console does so at startup. */
void live_run_emit_journal(struct session *session, const struct journal_state *logged);

/*
 * Abandon an interrupted run, so that it cannot be resumed. This only writes the local journal and
 * sends nothing. Call live_run_emit_given_up() afterwards.
 *
 * who      only its operator_ and host are written.
 * out      the run's state before this call; free it with journal_state_free().
 * Returns  ST_OK; ST_REFUSED while another process executes the run; ST_INVALID if the run has
 *          ended; ST_IO; ST_NOT_FOUND; ST_CORRUPT.
 * Thread   any, like live_run_find(); it may block on the disk.
 */
enum fs_status live_run_give_up(const char *run, const struct journal_head *who,
                                struct journal_state **out, struct err *err);
/* Publish the final state, taken from its journal, of a run that another process has ended. */
void live_run_emit_ended(struct session *session, const struct journal_state *logged);
void live_run_emit_given_up(struct session *session, const struct journal_state *logged);

/* ST_OK if --run-again and --take-as-done name only unfinished command and HTTP steps of the run. */
enum fs_status live_run_check_decisions(const struct journal_state *logged,
                                        const struct options *options, struct err *err);

#endif
