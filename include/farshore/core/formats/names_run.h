/*
 * names_run.h - the states of runs, steps and the lock in events and views.
 *
 * Rules: as in names.h. The journal's step states are coarser: actions/journal_state.h.
 */
#ifndef FARSHORE_CORE_NAMES_RUN_H
#define FARSHORE_CORE_NAMES_RUN_H

#include "farshore/core/formats/names.h"

enum act_state {
    ACT_RUNNING,
    ACT_DONE,
    ACT_STOPPED,  /* after its first request; it can be resumed */
    ACT_REFUSED,  /* nothing was sent */
    ACT_GIVEN_UP, /* abandoned by the operator; it cannot be resumed */
};
extern const struct name_table names_act_state;

enum act_step_state {
    ACT_STEP_NOT_STARTED, /* nothing was sent for it */
    ACT_STEP_RUNNING,
    ACT_STEP_DONE,    /* verified by reading back */
    ACT_STEP_UNSURE,  /* a request got no response, and may still take effect */
    ACT_STEP_REFUSED, /* rejected by the servers or a guard; nothing changed */
};
extern const struct name_table names_act_step_state;

enum lock_state {
    LOCK_UNASKED,
    LOCK_MISSING, /* there is no bucket */
    LOCK_SILENT,  /* the request got no response */
    LOCK_FREE,    /* never taken, released, or expired */
    LOCK_OTHERS,
    LOCK_OURS,
};
extern const struct name_table names_lock_state;

#endif
