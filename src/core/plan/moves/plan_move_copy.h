/*
 * plan_move_copy.h - plan the move copies (core/formats/move_copy.h) of a planned move, and what a failover
 * does with those that it finds.
 */
#ifndef FARSHORE_CORE_PLAN_MOVE_COPY_H
#define FARSHORE_CORE_PLAN_MOVE_COPY_H

#include "core/plan/plan_impl.h"
#include "farshore/core/formats/account_tier.h"

/* A pair before its move. */
struct copy_request {
    const char *config, *mirror_config;
    /* The placement of each wanted copy, in plan->from and plan->to; NULL for no copy. */
    const char *placements[2];
};

/* What the copies of a plan's earlier streams take. Zero it for the first stream. */
struct copy_budget {
    int64_t server_bytes[2][2]; /* on one server, by region and by is_in_memory */
    int64_t disk_bytes[2];      /* the same on its disk, where max_bytes reserves nothing */
    const char *account;        /* of the last stream */
    int64_t account_bytes[2], account_streams;
    struct reservations reservations; /* of that account's existing streams */
};

/* Add the steps that create the copies. If something prevents them, set stream->uncopied instead. */
void plan_add_move_copies(struct plan_ctx *ctx, struct plan_stream *stream,
                          const struct copy_request *request, struct copy_budget *budget);

/* Why the origin's first mirror does not fit in the region or may not be created; else NULL, and the
 * budget includes it. */
const char *plan_obstacle_of_new_mirror(struct plan_ctx *ctx, const struct plan_stream *stream,
                                        const struct plan_raws *raws, const char *region,
                                        struct copy_budget *budget);

/* The name of the stream's copy in the region, if it exists or is planned; else NULL. */
const char *plan_move_copy_in(struct plan_ctx *ctx, const struct plan_stream *stream,
                              const char *region);

/* Add the steps that delete the stream's copies once its mirror has caught up in `standby`. */
void plan_end_move_copies(struct plan_ctx *ctx, const struct plan_stream *stream,
                          const char *standby);

/* ---- failover ---- */

/* The origin's config with the retention and placement of its owner, which an interrupted move may have
 * replaced. Returns config itself for other streams and verbs, and NULL for NULL. */
const char *plan_undo_move_settings(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                    const char *config);

/* True if a failover that keeps the stream's name deletes this other mirror of it. */
bool plan_supersedes(const struct plan_ctx *ctx, const struct plan_stream *stream,
                     const struct stream_row *other);

/* Write into a failover's record those mirrors, the name of the mirror that is created afterwards,
 * and the size of a tail mirror that the interrupted move has deleted. */
void plan_put_superseded(struct plan_ctx *ctx, const struct plan_stream *stream,
                         struct json_out *out);

/* Add the steps that delete the recorded mirrors. */
void plan_add_superseded(struct plan_ctx *ctx, const struct plan_stream *stream);

/* The name of the mirror that the stream has after its failover. */
const char *plan_final_mirror(struct plan *plan, const struct plan_stream *stream);

#endif
