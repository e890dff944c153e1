/*
 * step_unreserve.h - complete a drain that another run began, for UNRESERVE and REMOVE.
 *
 * Both steps have a struct step_copy as their state. The streams must be in one super-cluster.
 */
#ifndef FARSHORE_ACTIONS_STEP_UNRESERVE_H
#define FARSHORE_ACTIONS_STEP_UNRESERVE_H

#include "actions/steps/step.h"

/* The value with the successor's last sequence after such a copy. */
#define STEP_COPIED_TO "copied_to_seq"

/* How far a swap's copy had mirrored when its FILL began. False unless it is being filled. */
bool step_read_mirrored(const struct stream_config *successor, uint64_t *seq);

/*
 * Publish to `expect` each message of the step's fenced stream that it cannot be proved to have had,
 * and journal STEP_DRAINED.
 *
 * Returns  ST_REFUSED if `expect` is not promoted yet, or was never a copy of that stream.
 */
enum fs_status step_complete_drain(struct step_ctx *ctx, const struct stream_info *fenced,
                                   struct err *err);

/* Append to the step's text how many messages that has published, if any. */
void step_append_completion(struct step_ctx *ctx);

#endif
