/*
 * plan_sources.h - steps that keep sourcing streams whole while the servers move streams.
 */
#ifndef FARSHORE_CORE_PLAN_SOURCES_H
#define FARSHORE_CORE_PLAN_SOURCES_H

#include "core/health/sourcing/split_identity.h"
#include "core/plan/plan_impl.h"

/* Before all moves: repair the origins that have a split identity. */
void plan_add_source_repairs(struct plan_ctx *ctx);

/* In a failover, around the recreation of the stream's mirror: pause or resume the streams that source it. */
void plan_add_mirror_relinks(struct plan_ctx *ctx, const struct plan_stream *stream, bool is_pause);

/* Right before the move of a stream that may have sources. */
void plan_add_source_starts(struct plan_ctx *ctx, const struct plan_stream *stream);

/* After all moves. */
void plan_add_source_reconnects(struct plan_ctx *ctx);

/* The row of the stream's origin if the servers are to move it in this plan, else NULL. */
const struct stream_row *plan_moving_origin(const struct model *model, const struct plan *plan,
                                            const struct plan_stream *stream);

/* True if a run can update that stream: its region responds, and its account has a login. */
bool plan_can_update(const struct model *model, const struct plan_facts *facts,
                     const struct stream_row *row);

/* In plan_revert.c. After all other steps that update streams. */
void plan_add_reverts(struct plan_ctx *ctx);

/* In plan_fan_in.c. row is the sourcing stream: {"name"}, and perhaps "account", "account_key" and "api". */
struct plan_step *plan_add_relink(struct plan_ctx *ctx, const struct plan_stream *stream,
                                  struct json_span row, const char *id, bool is_pause,
                                  const char *until);
void plan_aim_at_sourcing(struct plan *plan, struct plan_step *step, struct json_span row);

#endif
