/*
 * tail_proof.h - prove that a tail mirror which follows its origin is only a copy.
 *
 * An origin that has restarted empty, or was deleted and created again, leaves its last messages only
 * in its tail mirror, if its mirror was lagging.
 */
#ifndef FARSHORE_ACTIONS_TAIL_PROOF_H
#define FARSHORE_ACTIONS_TAIL_PROOF_H

#include "actions/steps/step.h"

/*
 * Check that the origin of the step's tail mirror still has the history of that one's last message.
 *
 * Returns  ST_OK; ST_REFUSED if it has not; ST_TIMEOUT if a stream does not respond.
 */
enum fs_status tail_prove_copy(struct step_ctx *ctx, const struct stream_state *tail,
                               struct err *err);

#endif
