/*
 * plan_unseen.h - plan with origins whose config is unknown or outdated (core/plan/plan_origin.h).
 */
#ifndef FARSHORE_CORE_PLAN_UNSEEN_H
#define FARSHORE_CORE_PLAN_UNSEEN_H

#include "core/plan/plan_impl.h"

#define PLAN_NEVER_SEEN "config never seen" /* a `lack` text; do not change: it is in JSON output */
#define PLAN_NO_META_LEADER "the meta group has no known leader, which would list the configs"

/* Is the stream left out because nothing has its origin's config? */
static inline bool plan_is_never_seen(const struct plan_stream *stream)
{
    return text_equal(stream->lack, PLAN_NEVER_SEEN);
}

/* Set plan->lack if a --stream-config does not match a mirror's origin. Call after choosing the
 * regions. */
void plan_check_files(struct plan_ctx *ctx);

/* What the meta leader reported about a stream, or NULL. */
const struct plan_origin *plan_find_listed(const struct plan_facts *facts, const char *account,
                                           const char *stream);

/* The origin's config as the meta leader lists it, else as it was saved, if that may be used. `mirror` is
 * its mirror's config, or NULL. Without either, out->raw is NULL. */
void plan_read_origin(const struct plan_ctx *ctx, const struct plan_stream *stream,
                      const char *mirror, struct kept_config *out);

/* The origin's config from a --stream-config file, or NULL. */
const char *plan_file_config(const struct plan_ctx *ctx, const struct plan_stream *stream);

void plan_take_unseen(struct plan_ctx *ctx, struct plan_stream *stream,
                      const struct plan_raws *raws);

/* Why an unseen origin's --stream-config cannot be used, or NULL if it can. */
const char *plan_obstacle_of_unseen(const struct plan_ctx *ctx, const struct plan_stream *stream);

/* The next name after `after`, in sorted order, of a meta peer that may be in the dead region. NULL
 * at the end. */
const char *plan_next_silent_peer(struct plan_ctx *ctx, const char *after);

/* True if the meta leader has flagged offline a peer that may be in the dead region. */
bool plan_has_offline_peer(const struct plan_ctx *ctx);

#endif
