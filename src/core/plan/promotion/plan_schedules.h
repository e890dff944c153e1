/*
 * plan_schedules.h - the steps that make a promoted mirror fire its origin's message schedules.
 *
 * Each function adds nothing for a stream without allow_msg_schedules.
 */
#ifndef FARSHORE_CORE_PLAN_SCHEDULES_H
#define FARSHORE_CORE_PLAN_SCHEDULES_H

#include "core/plan/plan_impl.h"

/* Right before the pair's mirror is promoted. */
void plan_add_schedule_check(struct plan_ctx *ctx, const struct plan_stream *pair);

/* Once `target`, which has the messages of the pair's mirror, accepts writes. */
void plan_add_schedule_start(struct plan_ctx *ctx, const struct plan_stream *pair,
                             const char *target);

/* The same for all promoted mirrors that are not replaced by a reclaimed stream. It reads whole
 * streams, so it follows the DNS flip. */
void plan_add_schedule_starts(struct plan_ctx *ctx);

#endif
