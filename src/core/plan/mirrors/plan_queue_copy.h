/*
 * plan_queue_copy.h - what plans do differently for a queue with a copy (core/formats/queue_copy.h).
 */
#ifndef FARSHORE_CORE_PLAN_QUEUE_COPY_H
#define FARSHORE_CORE_PLAN_QUEUE_COPY_H

#include "core/plan/plan_impl.h"
#include "farshore/core/formats/queue_copy.h"

/* Is the stream's mirror such a copy, or was it one before its promotion? */
bool plan_has_queue_copy(const struct plan_ctx *ctx, const struct plan_stream *stream);

/* The config of a copy with this name, from that of a mirror or of another copy. */
const char *plan_copy_config(struct plan *plan, const struct plan_stream *stream,
                             const char *config, const char *name);

/* Why a failover cannot restore the queue from its copy, or NULL. */
const char *plan_obstacle_of_pages(struct plan_ctx *ctx, const struct plan_stream *stream);

#endif
