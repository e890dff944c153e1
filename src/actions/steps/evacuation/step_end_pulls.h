/*
 * step_end_pulls.h - what END_PULLS has read of an origin's consumers, for the steps that recreate them.
 */
#ifndef FARSHORE_ACTIONS_STEP_END_PULLS_H
#define FARSHORE_ACTIONS_STEP_END_PULLS_H

#include "actions/steps/step.h"

/* The consumer's last ack floor on the origin with the name of the step's stream, if that is higher than `recorded`. */
uint64_t step_final_floor(const struct step_ctx *ctx, const char *consumer, uint64_t recorded);

/* The origin's consumers that the plan did not know, each with "name" and "config"; may be empty. */
struct json_span step_unplanned_consumers(const struct step_ctx *ctx);

/* For ERASE: take the pull requests from an origin that has regained its quorum since END_PULLS. */
enum fs_status step_end_late_pulls(struct step_ctx *ctx, struct err *err);

#endif
