/*
 * step_remove_peer.h - the part of REMOVE_PEER_FOR_QUORUM that a run may do ahead of the step.
 */
#ifndef FARSHORE_ACTIONS_STEP_REMOVE_PEER_H
#define FARSHORE_ACTIONS_STEP_REMOVE_PEER_H

#include "actions/steps/step.h"

/*
 * If the step's server can be removed: flag the dead servers offline, and wait until their clients have given
 * up the earlier requests. Returns at once if all are flagged already.
 */
enum fs_status step_flag_dead_servers(struct step_ctx *ctx, struct err *err);

#endif
