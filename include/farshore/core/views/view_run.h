/*
 * view_run.h - the current runs and their progress, for forms, the top lines and the wallboard.
 *
 * The model keeps two runs, each with up to RUN_STEPS_MOST steps. RUN_HERE is this process's newest
 * run, or an unfinished one from a local journal. RUN_ELSEWHERE is the newest run of another
 * process, as far as our credentials may read it. A run that stops reporting stays, with its age.
 * Strings are borrowed until the next model_apply().
 */
#ifndef FARSHORE_CORE_VIEW_RUN_H
#define FARSHORE_CORE_VIEW_RUN_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/events/events_run.h"
#include "farshore/core/formats/names_run.h"
#include "farshore/core/formats/plan_names.h"
#include "farshore/core/model/model.h"

#define RUN_STEPS_MOST 32768
#define RUN_OVERDUE_NS (7 * INT64_C(1000000000)) /* two heartbeats of its lock are missing */
#define RUN_LOST_NS (15 * INT64_C(1000000000))   /* as long as a lock's holder may be silent */
#define RUN_QUIET_NS (600 * INT64_C(1000000000)) /* the same, without heartbeats */
/* then another process's open run is ignored */
#define RUN_OPEN_NS (24 * 3600 * INT64_C(1000000000))
/* No planned run explains a stream that has accepted no writes for this long. */
#define RUN_NO_WRITES_NS (10 * INT64_C(1000000000))

struct run_phases;

enum run_place {
    RUN_HERE,
    RUN_ELSEWHERE,
    RUN_PLACES,
};

struct run_view {
    const char *run, *verb;           /* "20261123T031244Z-failover-9f3a", "failover" */
    unsigned traits;                  /* of the verb: enum run_trait */
    const char *from, *to;            /* the direction of the writes; NULL unknown */
    const char *operator_name, *host; /* NULL unknown */
    enum act_state state;
    int64_t begun_ns, begun_at_ns; /* since it began, and when (UTC) */
    int64_t for_ns, since_at_ns;   /* in this state */
    int64_t contact_ns;            /* since its last report; 0 for RUN_HERE */
    int64_t reported_ns;           /* RUN_HERE: since this process last posted its state */
    bool is_lost;                  /* RUNNING, and silent for RUN_LOST_NS or RUN_QUIET_NS */
    bool is_overdue;       /* RUNNING, and silent for RUN_OVERDUE_NS although heartbeats reach us */
    bool has_failed_again; /* as in evt_run */
    bool is_lasting;       /* as in evt_run */
    const char *except;    /* as in evt_run */
    const char *text;      /* how it ended, or why it stopped; NULL none */
    const char *counts;    /* as in evt_run */
    const char *reason, *sentence; /* the reason and the confirmation phrase; NULL unknown */
    const char *totals;            /* RUN_ELSEWHERE: as in evt_run_totals; NULL none */
    int64_t left_ns;               /* by its progress so far; 0 unknown */
    uint32_t steps;                /* of its plan */
    uint32_t known;                /* those that view_run_step() has */
    uint32_t done, running, unsure, refused, not_started; /* of those that are known */
    uint32_t current; /* the first that is RUNNING, UNSURE or REFUSED; `known`: none */
    bool is_parallel; /* several steps are open, or later ones are done: `current` is no progress */
};

/* Any run but a failover or a part of one, whose streams are down anyway. */
static inline bool run_is_planned(unsigned traits)
{
    return (traits & (RUN_FAILS_OVER | RUN_FENCES_FROM)) == 0;
}

/* Convert between a plan's from/to and the direction of the writes. They differ only in a failback,
 * whose `from` is the region that the streams return to. A second call undoes the first. */
void run_switch_route(const char *verb, const char **from, const char **to);

/* False for a run about one server. Its plan has the default regions, but nothing moves between them. */
bool run_has_route(const char *verb);

/* False if no such run is known. */
bool view_run(const struct model *model, enum run_place place, struct run_view *out);

/* The runs that still matter. `run` is NULL if there is none, if the same run was reported later at
 * the other place, or if a later run has superseded it. */
void view_runs(const struct model *model, struct run_view runs[RUN_PLACES]);

/* Is it running or stopped, and has it reported within RUN_OPEN_NS? An older one counts as abandoned. */
bool run_is_open(const struct run_view *run);

/* The newest run that has ended, here or elsewhere. False if none is known. */
bool view_last_run(const struct model *model, struct run_view *out);

struct run_step_view {
    const char *id, *title; /* "fence.AGENTESE", and a line for people; "?" unknown */
    enum act_step_state state;
    int64_t code;                /* the servers' err_code; 0 none */
    int64_t took_ns;             /* RUNNING: so far; 0 unknown */
    int64_t for_ns, since_at_ns; /* in this state, and since when (UTC); -1 and 0 unknown */
    const char *text;            /* the result; NULL none */
    const char *counts;          /* as in evt_step */
};

/* step is below `known` of the run. */
void view_run_step(const struct model *model, enum run_place place, uint32_t step,
                   struct run_step_view *out);

/* Of a run that view_run() has found. */
void view_run_phases(const struct model *model, enum run_place place, struct run_phases *out);

/* Append ", about 2m left" to a text, if that is known. */
void run_add_time_left(const struct run_view *run, char *text, size_t text_bytes);

/* How many streams the current run works on, and has finished; 0 without a run, or if that is unknown. */
void view_run_streams(const struct model *model, size_t *streams, size_t *done);

/* Does the model already have all that this event reports about another process's run? */
bool view_knows_step(const struct model *model, const struct evt_step *event);

/* The lock, as it was read last. */
struct holder_view {
    enum lock_state state;
    const char *operator_name, *host, *run; /* the last known holder; NULL none */
    int64_t beat_ns;                        /* since the holder's last heartbeat; -1 unknown */
    const char *text;                       /* why the state is unknown; else NULL */
};

void view_holder(const struct model *model, struct holder_view *out);

/* A run that waits for a second person's approval. */
struct approval_view {
    enum run_place place;
    const char *run;
    struct run_step_view step; /* its text says what the second person must type */
};

/* False: no run waits, or the one that did has stopped reporting. */
bool view_approval(const struct model *model, struct approval_view *out);

/*
 * Is this a failure that stops its run in the end? Some Kubernetes steps may be optional, such as pausing a
 * controller in a dead region, and their events do not say so.
 */
bool step_has_failed(const char *id, enum act_step_state state);

/* The step that failed first since the run began or was resumed. False unless the run is still running. */
bool view_failed_step(const struct model *model, enum run_place place, struct run_step_view *out);

#define ACTING_TEXT_BYTES 224

/* A one-line summary of the active run. */
struct acting_view {
    bool is_acting;          /* a run is active, and has reported recently */
    bool hides_advice;       /* it is not the observer's brief run, which other runs wait for */
    bool is_here;            /* the text is about our own run */
    bool needs_approval;     /* that run waits for a second person; SEV_WARN */
    const char *failed_step; /* its id, as of view_failed_step(); NULL none */
    enum severity severity;  /* SEV_OK no run; SEV_INFO active; SEV_WARN lost or stopped */
    /* "ana on bastion-2: failover rg1 -> rg2, step 3 of 12"; "" if no run is active or open. */
    char text[ACTING_TEXT_BYTES];
    char brief[64]; /* "ana: failover 3/12" */
};

void view_acting(const struct model *model, struct acting_view *out);

#endif
