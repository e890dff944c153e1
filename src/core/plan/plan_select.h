/*
 * plan_select.h - resolve the names in --streams and --waive against the streams of a plan.
 */
#ifndef FARSHORE_CORE_PLAN_SELECT_H
#define FARSHORE_CORE_PLAN_SELECT_H

#include "plan_impl.h"

/* Does --streams name this stream? Without --streams: is it an application's stream? */
bool plan_is_asked(const struct plan_ctx *ctx, const struct stream_row *row);

/* The same for a stream that the model may not have. */
bool plan_is_named(const struct plan_ctx *ctx, const char *account, const char *key,
                   const char *stream);

/* The references of --streams as one list (stream_ref.h); NULL when there are none. */
const char *plan_join_asked(struct plan *plan, const struct plan_request *request);

/*
 * Look a reference of --streams up among the plan's streams. A nudge also accepts a mirror's name.
 *
 * Returns  whether any stream has that name. If streams of several accounts do, plan->lack is set
 *          and lists them.
 */
bool plan_resolve(struct plan *plan, const char *ref);

/*
 * The stream that a waiver such as "G23:JOBS" or "G23:APP/JOBS" names.
 *
 * Returns  NULL when the waiver names no stream of the plan, or several.
 */
const struct plan_stream *plan_waived_stream(const struct plan *plan, const char *waiver);

/* Append "A/X, B/X" if the waiver names several streams. Returns whether it does. */
bool plan_put_waiver_candidates(const struct plan *plan, const char *waiver, struct strbuf *out);

/* Write the id of the finding that a waiver accepts: its stream is spelled as in the plan. */
void plan_waiver_id(const struct plan *plan, const char *waiver, char *out, size_t out_bytes);

/* Rank the streams by failover.priority and move the listed ones to the front; equals keep their order. */
void plan_order_streams(struct plan_ctx *ctx);

#endif
