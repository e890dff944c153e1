/*
 * events_run.h - bodies of events about who changes the servers: a run, its steps, the lock.
 *
 * The process that runs tells each change at once; others tell what they read of it, with its age.
 * A run is told first, then all of its steps, then what changes. Rules and lifetimes: event.h.
 */
#ifndef FARSHORE_CORE_EVENTS_RUN_H
#define FARSHORE_CORE_EVENTS_RUN_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/core/names_run.h"

struct evt_run {
    const char *run;  /* "20261123T031244Z-failover-9f3a" */
    const char *verb; /* "failover" */
    const char *from; /* regions; NULL none */
    const char *to;
    const char *operator_name;
    const char *host;
    enum act_state state;
    bool is_here;         /* this process runs it, or read its journal on this machine */
    int64_t steps;        /* of its plan */
    int64_t age_ns;       /* since it is in this state; 0: now */
    const char *text;     /* how it ended, or why it stopped; NULL none */
    const char *reason;   /* why the operator does it */
    const char *sentence; /* that confirmed it, waivers included */
};

#define STEP_LETTERS "nrdux" /* by enum act_step_state */

struct evt_step {
    const char *run;
    const char *id;    /* "fence.AGENTESE": once in a run */
    int64_t index;     /* from 0 */
    const char *title; /* one line for people */
    enum act_step_state state;
    int64_t code;     /* the servers' err_code; 0 none */
    int64_t took_ns;  /* until this state; 0 unknown */
    int64_t age_ns;   /* since it is in this state; 0: now; -1 unknown */
    const char *text; /* what came of it; NULL none */
    /* States of the steps that follow and have no event, a letter of STEP_LETTERS each; NULL none. */
    const char *next_states;
};

/* What the lock's bucket says. */
struct evt_lock {
    enum lock_state state;
    const char *operator_name; /* who has it; NULL nobody */
    const char *host;
    const char *run;
    int64_t age_ns;   /* since the holder's last heartbeat; -1 unknown */
    const char *text; /* why nothing is known; NULL: something is */
};

/* One stream whose move (move.h) is unfinished. Index 0 begins the list anew; without a stream it is empty. */
struct evt_move {
    int64_t index;
    const char *verb, *from, *to;
    const char *account, *account_key, *stream;
};

/*
 * A stream whose region was away took writes when it was back: the two messages that lie around the
 * silence. Found by a keeper, who may read messages. Others that lay between them may be gone.
 */
struct evt_stream_end {
    const char *account;
    const char *stream;
    uint64_t before_seq; /* 0: none is left of before */
    uint64_t after_seq;
    int64_t before_ns; /* UTC, when they were written */
    int64_t after_ns;
    const char *account_key; /* NULL: the same as the name, or not recorded */
};

#endif
