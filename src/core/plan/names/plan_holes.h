/*
 * plan_holes.h - leave out of a stream that gets its name back what its origin had removed, and keep the jobs
 * that its consumers had given up. Both follow from the observer's sample (core/formats/saved_holes.h).
 */
#ifndef FARSHORE_CORE_PLAN_HOLES_H
#define FARSHORE_CORE_PLAN_HOLES_H

#include "core/plan/plan_impl.h"
#include "farshore/core/formats/saved_holes.h"

/* The origin had removed all messages before this one, and not because lost writes replaced them; or 0. */
uint64_t plan_first_unremoved(const struct plan_ctx *ctx, const struct plan_stream *stream,
                              const char *config);

/* In a failover's record: how many holes are erased. */
#define HOLES_ERASED "holes"
/* In a failover's record: the jobs that were given up until this sequence are left to the reconcile. */
#define HOLES_LEFT_UNTIL "given_up_until"

/* Write into a failover's record which holes are erased, and which jobs are left. */
void plan_put_holes(struct plan_ctx *ctx, struct plan_stream *stream, struct json_out *out);

/* Write into a recorded consumer where its given-up jobs begin, if it may have any. Returns its ack floor,
 * which is lower than `floor` if the sample does not show which of the last jobs were finished. */
uint64_t plan_put_given_up(struct plan_ctx *ctx, const struct plan_stream *stream,
                           const char *consumer, uint64_t floor, struct json_out *out);

/* Does a recorded consumer have given-up jobs? A purge of the new queue would make it forget them. */
bool plan_keeps_given_up(const struct plan_stream *stream);

enum holes_phase {
    HOLES_BEFORE_PROMOTION,
    HOLES_BEFORE_BRIDGE,
    HOLES_BEFORE_COPY
};

/* Add the step that erases them, if this is the last phase before anything reads the stream. */
void plan_add_holes(struct plan_ctx *ctx, const struct plan_stream *stream, enum holes_phase phase);

/* Give an object store's PRUNE the sample, if the failover uses one. */
void plan_add_pruned_holes(struct plan_ctx *ctx, const struct plan_stream *stream,
                           struct plan_step *step);

#endif
