/*
 * step_quiesce.h - what QUIESCE has found, for the run.
 */
#ifndef FARSHORE_ACTIONS_STEP_QUIESCE_H
#define FARSHORE_ACTIONS_STEP_QUIESCE_H

#include "actions/steps/step.h"

/* True if the step is a QUIESCE whose last check found the fence lifted. Only a new fence helps then. */
bool step_found_fence_lifted(const struct step_ctx *ctx);

/* A journaled value: the mirror's last sequence, if an origin that was not to be drained has a leader. */
#define STEP_REVIVED "revived_seq"

#endif
