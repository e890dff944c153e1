/*
 * plan_watches.h - plan the steps that let a bucket's copy be closed (core/formats/bucket_watch.h).
 */
#ifndef FARSHORE_CORE_PLAN_WATCHES_H
#define FARSHORE_CORE_PLAN_WATCHES_H

#include "core/plan/plan_impl.h"

/* Write the number of a bucket's watchers into a failover's record, unless its copy cannot be closed. */
void plan_put_watches(struct plan_ctx *ctx, const struct plan_stream *stream, struct json_out *out);

/* That number; -1 if the record has none. */
int64_t plan_recorded_watches(const struct plan_stream *stream);

/* Of a bucket whose copy is closed: does it have watchers, or is that unknown? */
bool plan_may_have_watchers(const struct plan_stream *stream);

/* Each adds its step only if the record has that number. */
void plan_hold_watches(struct plan_ctx *ctx, const struct plan_stream *stream);
void plan_release_watches(struct plan_ctx *ctx, const struct plan_stream *stream);

#endif
