/*
 * guard_carried.h - findings about what a stream does for its applications and no mirror does.
 */
#ifndef FARSHORE_CORE_GUARD_CARRIED_H
#define FARSHORE_CORE_GUARD_CARRIED_H

#include "core/guards/guard_impl.h"

/* For G23: messages that would be stored or republished twice. */
void guard_find_duplicates(struct guard_ctx *ctx, const struct plan_stream *stream);

/* For G25: delete markers that would be missing. True if it added a WARN. */
bool guard_find_missing_markers(struct guard_ctx *ctx, const struct plan_stream *stream,
                                bool has_consumers);

#endif
