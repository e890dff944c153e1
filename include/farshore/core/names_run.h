/*
 * names_run.h - how runs, their steps and the lock stand, as events and views tell it.
 *
 * Rules: as in names.h. What a journal knows of a step is coarser: actions/journal_state.h.
 */
#ifndef FARSHORE_CORE_NAMES_RUN_H
#define FARSHORE_CORE_NAMES_RUN_H

#include "farshore/core/names.h"

enum act_state {
    ACT_RUNNING,
    ACT_DONE,
    ACT_STOPPED,  /* between its first request and its end: it may go on */
    ACT_REFUSED,  /* nothing was sent */
    ACT_GIVEN_UP, /* it stopped, and its operator ended it there: it never goes on */
};
extern const struct name_table names_act_state;

enum act_step_state {
    ACT_STEP_NOT_STARTED, /* nothing was sent for it */
    ACT_STEP_RUNNING,
    ACT_STEP_DONE,    /* read back */
    ACT_STEP_UNSURE,  /* a request left, and nobody knows what came of it: it may still be made */
    ACT_STEP_REFUSED, /* the servers or a guard said no: nothing changed */
};
extern const struct name_table names_act_step_state;

enum lock_state {
    LOCK_UNASKED,
    LOCK_MISSING, /* there is no bucket */
    LOCK_SILENT,  /* asked, and nobody answered */
    LOCK_FREE,    /* never taken, given back, or its holder silent for longer than it may be */
    LOCK_OTHERS,
    LOCK_OURS,
};
extern const struct name_table names_lock_state;

#endif
