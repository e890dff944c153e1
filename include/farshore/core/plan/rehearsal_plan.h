/*
 * rehearsal_plan.h - a failover plan, rewritten so that it runs on temporary streams in the standby.
 *
 * A stand-in copies each real mirror. The failover's own steps then treat the stand-in as the mirror, and
 * a second temporary stream as the origin's name. Steps that act on the primary are left out.
 *
 * Source  docs/tasks/drills.md "streams"
 */
#ifndef FARSHORE_CORE_REHEARSAL_PLAN_H
#define FARSHORE_CORE_REHEARSAL_PLAN_H

#include "farshore/core/formats/rehearsal.h"
#include "farshore/core/plan/plan.h"

#define REHEARSAL_BATCH_MOST 64 /* as many streams as a run moves at a time */

enum rehearsal_state {
    REHEARSAL_WAITING,
    REHEARSAL_RUNNING, /* it is in the current batch, and nothing has failed */
    REHEARSAL_PASSED,
    REHEARSAL_FAILED,
    REHEARSAL_NO_SPACE,
    REHEARSAL_SKIPPED,
};

struct rehearsal_stream {
    const struct plan_stream *real;
    char copy[REHEARSAL_NAME_BYTES];     /* stands for the origin's name */
    char stand_in[REHEARSAL_NAME_BYTES]; /* stands for the mirror */
    const char *mirror_config;
    int64_t mirror_bytes;
    enum rehearsal_state state;
    char text[ERR_TEXT_BYTES]; /* why it did not pass; else remarks, or "" */
    int64_t took_ns;           /* in the failover's steps */
};

struct rehearsal {
    struct plan *plan; /* of the whole failover; borrowed */
    struct rehearsal_stream *streams;
    size_t count;
};

/*
 * Choose the plan's streams that match one of `refs` (stream_ref.h), or all without any. Those that cannot
 * be rehearsed safely are SKIPPED. Call rehearsal_end() whatever is returned.
 *
 * token    makes the names unique to this run.
 * Returns  ST_OK; ST_INVALID if a reference matches nothing; ST_UNSUPPORTED before nats-server 2.12;
 *          ST_REFUSED if there is no plan; ST_NO_MEMORY.
 */
enum fs_status rehearsal_begin(struct rehearsal *out, const struct model *model, struct plan *plan,
                               const char *const *refs, size_t ref_count, uint32_t token,
                               struct err *err);
void rehearsal_end(struct rehearsal *rehearsal);

/*
 * Set the next WAITING streams RUNNING, as many as fit beside the space that the whole failover needs.
 * Returns their number. A stream that does not fit stays WAITING, and its text says why.
 */
size_t rehearsal_take_batch(struct rehearsal *rehearsal, const struct plan_room *room);

/* The steps that create the RUNNING streams' stand-ins, and the failover's steps on them. The result
 * borrows from the rehearsal; free it with plan_destroy(). NULL without memory. */
struct plan *rehearsal_plan_stand_ins(struct rehearsal *rehearsal);
struct plan *rehearsal_plan_failover(struct rehearsal *rehearsal);

/* The stream that a step of those plans belongs to. */
struct rehearsal_stream *rehearsal_stream_of(const struct rehearsal *rehearsal,
                                             const struct plan_step *step);

/* Add a remark to the stream's text. */
void rehearsal_remark(struct rehearsal_stream *stream, const char *const *parts);

/* ---- comparing; each returns ST_OK, or ST_REFUSED with the difference ---- */

/* A stream's config as the servers report it, with the last one that a step sent. */
enum fs_status rehearsal_compare_config(struct json_span planned, struct json_span reported,
                                        struct err *err);

/* A consumer's CONSUMER.INFO with its step. state: of its stream. Adds remarks to the stream. */
enum fs_status rehearsal_compare_consumer(struct rehearsal_stream *stream,
                                          const struct plan_step *step, struct json_span info,
                                          struct json_span state, struct err *err);

#endif
