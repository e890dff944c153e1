/*
 * check_watchers.h - what the watchers' reports mean for the other checks.
 */
#ifndef FARSHORE_CORE_CHECK_WATCHERS_H
#define FARSHORE_CORE_CHECK_WATCHERS_H

#include "core/guards/readiness_impl.h"

/* Has each JetStream server of the region a watcher without a problem? UNKNOWN: none could be asked. */
enum tri ready_has_watchers(const struct ready_ctx *ctx, const char *region);

/* check_return.c: is it an origin that a failover would delete, and re-create under its name? */
bool ready_is_replaced(const struct ready_ctx *ctx, const struct ready_stream *stream);

#endif
