/*
 * plan_evacuate.h - what an evacuation adds to the failover's plan. In other plans these functions do nothing.
 */
#ifndef FARSHORE_CORE_PLAN_EVACUATE_H
#define FARSHORE_CORE_PLAN_EVACUATE_H

#include "core/plan/plan_impl.h"

/* True if the plan is an evacuation, and `from` responds and is not partitioned. Otherwise it is a failover's. */
bool plan_leaves_living(const struct plan *plan, const struct model *model, uint32_t from);

/* True if the plan leaves a living region, in which this origin still has a quorum. */
bool plan_origin_works(const struct plan_ctx *ctx, const struct stream_row *origin);

/* Does the origin accept writes, while its mirror is behind and gets none of them? */
bool plan_cannot_drain(const struct model *model, const struct plan_stream *stream);

/* Set naming.is_drained and the loss that follows from it. */
void plan_take_drain(struct plan_ctx *ctx, struct plan_stream *stream);

/* For a stream that is planned from an evacuation's record: bring that up to the end of its drain. */
void plan_recall_drain(struct plan_ctx *ctx, struct plan_stream *stream);

/* Do the silent replicas of an origin that is yet to be promoted form a quorum? */
bool plan_may_be_cut_off(const struct model *model, const struct plan_stream *stream);
bool plan_has_cut_off(const struct plan *plan, const struct model *model);

/* A server of `from` that responds, and whose watcher would not keep a deleted origin's files; or NULL. */
const char *plan_find_unwatched(const struct model *model, uint32_t from);

/* Note that the stream stays in `from`, if its origin works. True if it does. */
bool plan_take_stay(struct plan_ctx *ctx, const struct stream_row *origin,
                    const struct stream_fate *fate);

/* Before the origin's fence, and between that and the promotion. */
void plan_add_shedding(struct plan_ctx *ctx, const struct plan_stream *stream);
void plan_add_quiesce(struct plan_ctx *ctx, const struct plan_stream *stream);

/* Before the origin's delete, for each stream that sources it and is evacuated too. */
void plan_await_sourcing(struct plan_ctx *ctx, const struct plan_stream *stream);

/* Before the origin's delete. The first call only closes its consumers, and the second waits. */
void plan_add_pull_end(struct plan_ctx *ctx, const struct plan_stream *stream, bool waits);

/* Give a step the values with which it can query the origin's replicas. */
void plan_put_origin_servers(struct plan_ctx *ctx, const struct plan_stream *stream,
                             struct plan_step *step);

#endif
