/*
 * plan_unseen.h - plan with origins that farshore never saw alive (core/plan_origin.h).
 */
#ifndef FARSHORE_CORE_PLAN_UNSEEN_H
#define FARSHORE_CORE_PLAN_UNSEEN_H

#include "plan_impl.h"

#define PLAN_NEVER_SEEN "config never seen" /* a stream's lack; JSON has it, so it stays */

/* Set plan->lack if a --stream-config does not fit the mirrors. The regions are known. */
void plan_check_files(struct plan_ctx *ctx);

/* What the meta leader reported about a stream; NULL nothing. */
const struct plan_origin *plan_find_listed(const struct plan_facts *facts, const char *account,
                                           const char *stream);

/* The origin's config as the meta leader listed it, and as a file has it; NULL none. */
const char *plan_listed_config(const struct plan_ctx *ctx, const struct plan_stream *stream);
const char *plan_file_config(const struct plan_ctx *ctx, const struct plan_stream *stream);

/* Fill in stream->unseen. */
void plan_take_unseen(struct plan_ctx *ctx, struct plan_stream *stream,
                      const struct plan_raws *raws);

/* Why what is known of an unseen origin cannot be used; NULL if it can. */
const char *plan_lack_of_unseen(const struct plan_ctx *ctx, const struct plan_stream *stream);

/* The first name after this one of a meta peer that may be in the dead region; NULL none. */
const char *plan_next_silent_peer(struct plan_ctx *ctx, const char *after);

/* Has the meta leader flagged one of those peers offline? */
bool plan_has_offline_peer(const struct plan_ctx *ctx);

#endif
