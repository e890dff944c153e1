/*
 * step_copy.h - COPY: what only a fenced stream has goes to the one that took its place.
 */
#ifndef FARSHORE_ACTIONS_STEP_COPY_H
#define FARSHORE_ACTIONS_STEP_COPY_H

#include "step.h"

/* Is there nothing that its successor lacks? Keeps `drained` then: what the fenced stream holds. */
enum step_truth step_look_tail(struct stepping *stepping);
enum fs_status step_copy_tail(struct stepping *stepping, struct api_reply *reply, struct err *err);

/* What compares the streams of a plan's step; for who makes none. NULL: no memory. */
struct copying *step_begin_copying(const struct plan_step *step, struct api *api);

/* Where the successor had left off, by the plan; 0 unknown. */
uint64_t step_heir_seq(const struct plan_step *step);

/* Free what a step had in memory, of whatever kind. */
void step_end(struct stepping *stepping);

#endif
