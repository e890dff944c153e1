/*
 * plan_unfinished.h - the records of moves (core/formats/move.h) in a plan: new ones, and those of earlier runs.
 */
#ifndef FARSHORE_CORE_PLAN_UNFINISHED_H
#define FARSHORE_CORE_PLAN_UNFINISHED_H

#include "core/plan/plan_impl.h"

/* If there is an unfinished move that the verb can finish, set *regions to that move's regions. */
void plan_find_unfinished_direction(const struct plan_ctx *ctx, struct role_pair *regions);

/* Add the streams whose moves the verb continues. Sets plan->lack if another verb must finish one first. */
void plan_take_unfinished(struct plan_ctx *ctx);

/* The stream's config from before its fence, as an earlier run has stored it; NULL if none. */
const char *plan_recorded_config(const struct plan_ctx *ctx, const struct plan_stream *stream);

/* Write the members that every record has. The caller adds its own, and calls plan_end_record(). */
struct json_out plan_begin_record(struct plan_ctx *ctx, const struct plan_stream *stream,
                                  enum move_kind kind, struct strbuf *text);
void plan_end_record(struct plan *plan, struct plan_stream *stream, struct json_out *out);

/* Build the move record of a stream that swaps roles with its mirror (plan_move.c). */
void plan_record_swap(struct plan_ctx *ctx, struct plan_stream *stream);
/* Finish the plan entry of a stream that a switchover, demote or failback plans from its record. */
void plan_continue_move(struct plan_ctx *ctx, struct plan_stream *stream);

#endif
