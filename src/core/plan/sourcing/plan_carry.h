/*
 * plan_carry.h - which streams keep their message ids, and a message at their last sequence (core/formats/carry.h).
 *
 * The move record decides, so a plan that continues a run chooses as that run did.
 */
#ifndef FARSHORE_CORE_PLAN_CARRY_H
#define FARSHORE_CORE_PLAN_CARRY_H

#include "core/plan/plan_impl.h"

/* A member of the record's PLAN_COPIES. Call it after plan_choose_gap(). */
struct json_item plan_carry_member(struct plan_ctx *ctx, const struct plan_stream *stream,
                                   bool has_copies);

bool plan_carries_ids(const struct plan_stream *stream);
/* Why the stream is left out, as a clause; NULL if it is not, or if no stream of its mode or kind needs that. */
const char *plan_why_no_ids(const struct plan_stream *stream);
const char *plan_why_no_newest(const struct plan_stream *stream);

/* Give the first FILL, and ALIGN, what they need for that. */
void plan_put_carried_ids(struct plan *plan, const struct plan_stream *stream,
                          struct plan_step *step);
void plan_put_newest(struct plan *plan, const struct plan_stream *stream, struct plan_step *step);

/* The swap's FILL. pair is the stream with its roles reversed, and ctx->raws has the copy's config. */
void plan_add_carry(struct plan_ctx *ctx, const struct plan_stream *stream,
                    const struct plan_stream *pair);
/* True if an earlier run may have stopped between that step's beginning and the promotion. */
bool plan_may_be_carrying(const struct plan_stream *stream);

void plan_add_newest(struct plan_ctx *ctx, const struct plan_stream *stream);
/* True if that step must delete a bucket's message. No update can unset deny_delete. */
bool plan_postpones_deny_delete(const struct plan_stream *stream);

#endif
