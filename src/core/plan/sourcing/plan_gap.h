/*
 * plan_gap.h - the sequences that a failover leaves unused.
 */
#ifndef FARSHORE_CORE_PLAN_GAP_H
#define FARSHORE_CORE_PLAN_GAP_H

#include "core/plan/plan_impl.h"

/* The margin for a reader or a copy, because an estimate of the loss misses a burst after the last sample. */
#define GAP_FACTOR 2
#define GAP_MARGIN 1000
#define GAP_BURST 100 /* the margin of a stream without those, even an idle one */

/* True if the stream is in a region that responds, and that is not being failed over. */
bool plan_copy_responds(const struct plan_ctx *ctx, const struct stream_row *row);

/* The sequences at the origin's end that have no messages, and that its mirror has therefore not reached. */
int64_t plan_count_unreached(const struct plan_ctx *ctx, const struct plan_stream *stream);

/* Set naming.gap, and return whether the stream needs the step FILL for it. */
bool plan_choose_gap(struct plan_ctx *ctx, struct plan_stream *stream);

/* The gap's end, as a member of the record's PLAN_COPIES. */
struct json_item plan_gap_member(const struct plan_ctx *ctx, const struct plan_stream *stream);

#endif
