/*
 * empty.h - the two halves of plan_part_empty: selecting the streams, and adding their steps.
 */
#ifndef FARSHORE_CORE_EMPTY_H
#define FARSHORE_CORE_EMPTY_H

#include "core/plan/plan_impl.h"

/* Add the streams that this failover creates empty, or that an unfence finds fenced for that. */
void empty_take_streams(struct plan_ctx *ctx, uint32_t sorted_count);

/* Set plan->lack unless each --create-empty names exactly one stream that is created empty. */
void empty_check_options(struct plan_ctx *ctx);

#endif
