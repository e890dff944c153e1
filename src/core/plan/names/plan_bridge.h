/*
 * plan_bridge.h - plan the bridge that serves a large stream's applications while it is copied.
 */
#ifndef FARSHORE_CORE_PLAN_BRIDGE_H
#define FARSHORE_CORE_PLAN_BRIDGE_H

#include "core/plan/plan_impl.h"

/* A copy of more than this takes some seconds. A smaller one is not worth a bridge. */
#define BRIDGE_LEAST_BYTES (100 * INT64_C(1000000))
#define BRIDGE_LEAST_MESSAGES 200000

/* Write into a failover's record what is bridged. Nothing is written for a small stream. */
void plan_put_bridge(struct plan_ctx *ctx, const struct plan_stream *stream, struct json_out *out);

/* Why this row of the record's consumers waits for the copy; NULL if it is bridged. */
const char *plan_bridge_obstacle(struct plan_ctx *ctx, const struct plan_stream *stream,
                                 struct json_span row);

/* The record's consumers that are bridged, as a JSON array; NULL if there are none. */
const char *plan_list_bridged(struct plan_ctx *ctx, const struct plan_stream *stream);

/* Each adds its steps only if the stream has that part of a bridge, and the plan still needs them. */
void plan_add_bridge_of_gets(struct plan_ctx *ctx, const struct plan_stream *stream);
void plan_add_bridge(struct plan_ctx *ctx, const struct plan_stream *stream);
void plan_end_bridge(struct plan_ctx *ctx, const struct plan_stream *stream);
void plan_end_bridge_of_gets(struct plan_ctx *ctx, const struct plan_stream *stream);

#endif
