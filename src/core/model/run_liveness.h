/*
 * run_liveness.h - whether the process of a run is still alive, by the heartbeats of its lock.
 */
#ifndef FARSHORE_CORE_RUN_LIVENESS_H
#define FARSHORE_CORE_RUN_LIVENESS_H

#include "farshore/core/view_run.h"
#include "model_impl.h"

/* A step may take minutes, so without them a silent run may well be alive. */
static inline bool run_sees_heartbeats(const struct model *model)
{
    enum lock_state state = model->holder_count > 0 ? model->holders[0].state : LOCK_UNASKED;
    return state == LOCK_FREE || state == LOCK_OTHERS || state == LOCK_OURS;
}

static inline bool run_is_overdue(const struct model *model, const struct run_row *run)
{
    return run->state == ACT_RUNNING && !run->is_here && run_sees_heartbeats(model) &&
           run->heard_mono_ns != NEVER && model_age(model, run->heard_mono_ns) > RUN_OVERDUE_NS;
}

#endif
