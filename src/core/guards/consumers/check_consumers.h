/*
 * check_consumers.h - an origin's consumers, for the readiness checks that depend on them.
 */
#ifndef FARSHORE_CORE_CHECK_CONSUMERS_H
#define FARSHORE_CORE_CHECK_CONSUMERS_H

#include "core/guards/readiness_impl.h"
#include "core/plan/consumers/consumer_set.h"

/* The origin's consumers, each with its fit. The caller ends the set. */
void ready_fit_consumers(const struct ready_ctx *ctx, const struct ready_stream *origin,
                         const struct ready_stream *mirror, bool keeps_name,
                         struct consumer_set *out);

#endif
