/*
 * plan_unfinished.h - the records of moves (core/move.h) in a plan: new ones, and those of earlier runs.
 */
#ifndef FARSHORE_CORE_PLAN_UNFINISHED_H
#define FARSHORE_CORE_PLAN_UNFINISHED_H

#include "plan_impl.h"

/* Replace the regions by those of a move that the verb can finish, if there is one. */
void plan_find_unfinished_way(const struct plan_ctx *ctx, struct role_pair *way);

/* Add the streams whose moves the verb continues. Sets plan->lack if another verb must finish one first. */
void plan_take_unfinished(struct plan_ctx *ctx);

/* The stream's config from before its fence, as an earlier run has stored it; NULL none. */
const char *plan_recorded_config(const struct plan_ctx *ctx, const struct plan_stream *stream);

/* Write the members that every record has. The caller adds its own, and calls plan_end_record(). */
struct json_out plan_begin_record(struct plan_ctx *ctx, const struct plan_stream *stream,
                                  enum move_kind kind, struct strbuf *text);
void plan_end_record(struct plan *plan, struct plan_stream *stream, struct json_out *out);

/* A member of a record: a name, "" if it is missing; an object, "{}" if it is missing. */
const char *plan_read_name(struct plan *plan, struct json_span record, const char *member);
const char *plan_read_object(struct plan *plan, struct json_span record, const char *member);

/* plan_move.c: fill in the record of a stream that changes roles with its mirror. */
void plan_record_swap(struct plan_ctx *ctx, struct plan_stream *stream);
/* Complete a stream of a switchover, demote or failback that is planned from its record. */
void plan_continue_move(struct plan_ctx *ctx, struct plan_stream *stream);

#endif
