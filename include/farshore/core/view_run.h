/*
 * view_run.h - who changes the servers now, and how far it is: what progress, the STOPPED form, top
 * lines and the wallboard are drawn from.
 *
 * The model keeps two runs, each the newest of its kind, with up to RUN_STEPS_MOST of its steps:
 * this process' own (RUN_HERE; also one that it found unfinished in a journal of this machine), and
 * another's (RUN_ELSEWHERE), as far as our logins may read. What is no longer heard of stays, with
 * its age. Texts are borrowed from the model until the next model_apply().
 */
#ifndef FARSHORE_CORE_VIEW_RUN_H
#define FARSHORE_CORE_VIEW_RUN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/core/events_run.h"
#include "farshore/core/model.h"
#include "farshore/core/names_run.h"
#include "farshore/core/plan_names.h"

#define RUN_STEPS_MOST 32768
#define RUN_OVERDUE_NS (7 * INT64_C(1000000000)) /* two heartbeats of its lock are missing */
#define RUN_LOST_NS (15 * INT64_C(1000000000))   /* as long as a lock's holder may be silent */
#define RUN_QUIET_NS                                                                               \
    (600 * INT64_C(1000000000)) /* the same where its lock's heartbeats are not heard */
#define RUN_OPEN_NS (24 * 3600 * INT64_C(1000000000)) /* then another's that never ended is past */

enum run_place {
    RUN_HERE,
    RUN_ELSEWHERE,
    RUN_PLACES,
};

struct run_view {
    const char *run, *verb;           /* "20261123T031244Z-failover-9f3a", "failover" */
    unsigned traits;                  /* of the verb: enum run_trait */
    const char *from, *to;            /* as the writes go: run_switch_route(); NULL unknown */
    const char *operator_name, *host; /* NULL unknown */
    enum act_state state;
    int64_t begun_ns, begun_at_ns; /* since it began, and when (UTC) */
    int64_t for_ns, since_at_ns;   /* in this state */
    int64_t contact_ns;            /* since anything was heard of it; 0 of RUN_HERE */
    int64_t
        reported_ns;  /* of RUN_HERE: since this process told its state last, however old that is */
    bool is_lost;     /* it was RUNNING when it was last heard, RUN_LOST_NS or RUN_QUIET_NS ago */
    bool is_overdue;  /* RUNNING, and silent for RUN_OVERDUE_NS although heartbeats reach us */
    const char *text; /* how it ended, or why it stopped; NULL none */
    const char *reason, *sentence; /* why it is done, and what confirmed it; NULL unknown */
    uint32_t steps;                /* of its plan */
    uint32_t known;                /* those that view_run_step() has */
    uint32_t done, running, unsure, refused, not_started; /* of those that are known */
    uint32_t current; /* the first that is RUNNING, UNSURE or REFUSED; `known`: none */
    bool is_parallel; /* several steps are open, or later ones are done: `current` is no progress */
};

/*
 * From where to where a run takes the writes. The words of a failback's plan are about the old streams:
 * its `from` is the region that they come home to. Both change places then; done twice they are as before.
 */
void run_switch_route(const char *verb, const char **from, const char **to);

/* False: no such run was ever told. */
bool view_run(const struct model *model, enum run_place place, struct run_view *out);

/*
 * Both as they count: `run` is NULL where there is none, where the same run was told anew at the other
 * place since, and where a later one made it past.
 */
void view_runs(const struct model *model, struct run_view runs[RUN_PLACES]);

/* What was done last: the newest run, here or elsewhere, that has ended. False: none is known. */
bool view_last_run(const struct model *model, struct run_view *out);

struct run_step_view {
    const char *id, *title; /* "fence.AGENTESE", "move AGENTESE's subjects aside"; "?" not told */
    enum act_step_state state;
    int64_t code;                /* the servers' err_code; 0 none */
    int64_t took_ns;             /* RUNNING: so far; 0 unknown */
    int64_t for_ns, since_at_ns; /* in this state, and since when (UTC); -1 and 0 unknown */
    const char *text;            /* what came of it; NULL none */
};

/* step is below `known` of the run. */
void view_run_step(const struct model *model, enum run_place place, uint32_t step,
                   struct run_step_view *out);

/* Does the model already have all that this event reports about another process's run? */
bool view_knows_step(const struct model *model, const struct evt_step *event);

/* The lock, as it was read last. */
struct holder_view {
    enum lock_state state;
    const char *operator_name, *host,
        *run;         /* who has it, or had it when it was last heard of; NULL nobody */
    int64_t beat_ns;  /* since the holder's last heartbeat; -1 unknown */
    const char *text; /* why nothing is known; NULL */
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

#define ACTING_TEXT_BYTES 224

/* Who acts, in one line. */
struct acting_view {
    bool is_acting;         /* somebody changes the servers, and was heard of lately */
    bool is_here;           /* the text is about our own run */
    bool needs_approval;    /* that run waits for a second person; SEV_WARN */
    enum severity severity; /* SEV_OK nobody; SEV_INFO acting; SEV_WARN lost sight of, or stopped */
    /* "ana on bastion-2: failover rg1 -> rg2, step 3 of 12"; "" nobody, and nothing is open */
    char text[ACTING_TEXT_BYTES];
    char brief[64]; /* "ana: failover 3/12" */
};

void view_acting(const struct model *model, struct acting_view *out);

#endif
