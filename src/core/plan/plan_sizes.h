/*
 * plan_sizes.h - find the stream whose size a step has.
 */
#ifndef FARSHORE_CORE_PLAN_SIZES_H
#define FARSHORE_CORE_PLAN_SIZES_H

#include "farshore/core/plan/plan.h"

/* The index of the stream that the step is about, or the number of streams. Steps follow the order of
 * the streams, so the search starts at *cursor, which is 0 at first. */
uint32_t plan_stream_of_step(const struct plan *plan, const struct plan_step *step,
                             uint32_t *cursor);

#endif
