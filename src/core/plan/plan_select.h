/*
 * plan_select.h - resolve the names in --streams and --waive against the streams of a plan.
 */
#ifndef FARSHORE_CORE_PLAN_SELECT_H
#define FARSHORE_CORE_PLAN_SELECT_H

#include "plan_impl.h"

/* True if --streams names this stream. By default, true for all but farshore's own and those of --except. */
bool plan_is_asked(const struct plan_ctx *ctx, const struct stream_row *row);

/* Like plan_is_asked(), for a stream that may not be in the model. */
bool plan_is_named(const struct plan_ctx *ctx, const char *account, const char *key,
                   const char *stream);

bool plan_is_excepted(const struct plan_ctx *ctx, const char *account, const char *stream);

/* Can a switchover, failback or demote except this row by its name? */
bool plan_may_except(const struct plan_ctx *ctx, const struct stream_row *row);

/* Set plan->lack unless each --except names exactly one origin. Call it once the plan has its fates. */
void plan_check_exceptions(struct plan_ctx *ctx);

/* The --streams arguments as one comma-separated list (stream_ref.h), or NULL if there are none. */
const char *plan_join_asked(struct plan *plan, const struct plan_request *request);

/* True if a --streams argument matches one of the plan's streams. A nudge also accepts a mirror's
 * name. If streams in several accounts match, plan->lack is set to a message that lists them. */
bool plan_resolve(struct plan *plan, const char *ref);

/*
 * The stream that a waiver such as "G23:JOBS" or "G23:APP/JOBS" names.
 *
 * Returns  NULL when the waiver names no stream of the plan, or several.
 */
const struct plan_stream *plan_waived_stream(const struct plan *plan, const char *waiver);

/* Append "A/X, B/X" if the waiver names several streams. Returns whether it does. */
bool plan_put_waiver_candidates(const struct plan *plan, const char *waiver, struct strbuf *out);

/* Normalise a waiver to the id of the finding that it accepts, with the stream spelled as in the
 * plan. */
void plan_waiver_id(const struct plan *plan, const char *waiver, char *out, size_t out_bytes);

/* Sort the streams by failover.priority, with unlisted streams last. The sort is stable. */
void plan_order_streams(struct plan_ctx *ctx);

#endif
