/*
 * events_run.h - bodies of events about runs, their steps and the lock.
 *
 * The executing process posts each change at once; other processes post what they read, with its
 * age. The run comes first, then all of its steps, then the changes. Rules and lifetimes: event.h.
 */
#ifndef FARSHORE_CORE_EVENTS_RUN_H
#define FARSHORE_CORE_EVENTS_RUN_H

#include <stdint.h>

#include "farshore/core/formats/names_run.h"

struct evt_run {
    const char *run;  /* "20261123T031244Z-failover-9f3a" */
    const char *verb; /* "failover" */
    const char *from; /* regions; NULL none */
    const char *to;
    const char *operator_name;
    const char *host;
    enum act_state state;
    bool is_here;          /* this process runs it, or read its journal on this machine */
    int64_t steps;         /* of its plan */
    int64_t age_ns;        /* since it is in this state; 0: now */
    const char *text;      /* how it ended, or why it stopped; NULL none */
    const char *reason;    /* the operator's reason */
    const char *sentence;  /* the confirmation phrase, waivers included */
    bool has_failed_again; /* STOPPED: a resume has failed at the same step as before */
    const char *counts;    /* the numbers of `text`, as JSON of outcome_counts.h; NULL none */
    int64_t link_ns;    /* its plan's time, if the link decides that; -1 if unknown then; else 0 */
    bool is_lasting;    /* STOPPED: a resume stops again, until someone removes the cause */
    const char *except; /* STOPPED: --except of the plan that does the rest; NULL none */
};

#define STEP_LETTERS "nrdux" /* by enum act_step_state */

struct evt_step {
    const char *run;
    const char *id;    /* "fence.AGENTESE"; unique in a run */
    int64_t index;     /* from 0 */
    const char *title; /* one line for people */
    enum act_step_state state;
    int64_t code;     /* the servers' err_code; 0 none */
    int64_t took_ns;  /* until this state; 0 unknown */
    int64_t age_ns;   /* since it is in this state; 0: now; -1 unknown */
    const char *text; /* the result; NULL none */
    /* States of the steps that follow and have no event, a letter of STEP_LETTERS each; NULL none. */
    const char *next_states;
    const char *counts; /* the numbers of `text`, as JSON of outcome_counts.h; NULL none */
};

struct evt_run_totals {
    const char *run;
    const char *totals; /* JSON of run_totals.h */
};

/* The content of the lock's bucket. */
struct evt_lock {
    enum lock_state state;
    const char *operator_name; /* the holder; NULL none */
    const char *host;
    const char *run;
    int64_t age_ns;   /* since the holder's last heartbeat; -1 unknown */
    const char *text; /* why the state is unknown; else NULL */
};

/* One stream whose move (move.h) is unfinished. Index 0 starts a new list, which is empty if stream
 * is NULL. */
struct evt_move {
    int64_t index;
    const char *verb, *from, *to;
    const char *account, *account_key, *stream;
    const char *mirror; /* NULL in recordings of earlier releases */
};

/* The members of struct preview (preview.h). The texts are NULL once no obstacle is known. */
struct evt_preview {
    const char *command, *obstacle, *remedy, *instead;
    bool removes_server;
};

/*
 * A stream accepted writes after its region returned. These are the two messages on either side of
 * the outage, found by the fence watchdog, which may read messages. Messages between them may have
 * been removed.
 */
struct evt_stream_end {
    const char *account;
    const char *stream;
    uint64_t before_seq; /* 0: no earlier message remains */
    uint64_t after_seq;
    int64_t before_ns; /* UTC, when they were written */
    int64_t after_ns;
    const char *account_key; /* NULL: the same as the name, or not recorded */
};

#endif
