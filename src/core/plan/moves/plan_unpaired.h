/*
 * plan_unpaired.h - the origins that a switchover, failback or demote finds outside its pairs.
 */
#ifndef FARSHORE_CORE_PLAN_UNPAIRED_H
#define FARSHORE_CORE_PLAN_UNPAIRED_H

#include "core/plan/plan_impl.h"

/* Add each of them to plan->streams or to plan->stays. The plan's streams must be sorted. */
void plan_take_unpaired(struct plan_ctx *ctx);

/* True if the plan creates the stream's first mirror. */
bool plan_gives_first_mirror(const struct plan_stream *stream);

/* ---- plan_deleted.c ---- */

/* Fill in plan->drops, before the streams are selected. */
void plan_take_deleted(struct plan_ctx *ctx);
/* True if plan->drops has a stream with this one's name. */
bool plan_drops(const struct plan *plan, const struct stream_row *row);
void plan_add_drops(struct plan_ctx *ctx);

#endif
