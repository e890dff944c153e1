/*
 * copying.h - what a fenced stream has and its successor lacks: compared, copied, exported.
 *
 * All that is known of it is what both streams show: nothing is kept anywhere, so that whoever looks again
 * goes on where another one stopped.
 *
 * Thread  one run's.
 */
#ifndef FARSHORE_ACTIONS_COPYING_H
#define FARSHORE_ACTIONS_COPYING_H

#include <stdatomic.h>

#include "actions/stream/stream_state.h"
#include "copy_index.h"
#include "farshore/actions/api.h"
#include "farshore/core/plan_step.h"

#define COPYING_REGION_BYTES 64

struct copying_options {
    struct api *api;
    const char *stream, *region;              /* the fenced one, and where it is */
    const char *successor, *successor_region; /* that took its place */
    uint64_t successor_seq;                   /* the last message that this one had of it */
    bool is_tail_mirror; /* `stream` is the held tail mirror of the one that was deleted */
    bool reads_queues;   /* `stream` may delete what was consumed: what it has left is copied */
    const atomic_bool *is_stopping; /* set: stop between two messages; NULL never */
    void (*on_status)(void *context,
                      const char *text); /* how far it is, each second; NULL nobody asks */
    void *context;
};

struct copying;

/* Texts are borrowed, but for region. NULL: no memory. */
struct copying *copying_new(const struct copying_options *options);
/* The same for the streams of a COPY step. Of rest, only api, is_stopping, tell and context are used. */
struct copying *copying_for_step(const struct plan_step *step, const struct copying_options *rest);
void copying_free(struct copying *copying); /* NULL is fine */

/*
 * Read both, or what is new since the last time.
 *
 * Returns  ST_OK; ST_REFUSED when they cannot be compared: err says why; ST_TIMEOUT and ST_IO when the
 *          servers did not answer: try again; ST_NOT_FOUND: there is no such stream.
 */
enum fs_status copying_compare(struct copying *copying, struct err *err);

/* The next comparison begins anew: what the fenced stream has dropped since the first one is missing nowhere. */
void copying_forget(struct copying *copying);

/* Give each message of the fenced stream's tail to take, but for those that its server wrote, with what
 * copying_compare() found of it. Ends with what take returns unless that is ST_OK. */
enum fs_status copying_walk(struct copying *copying, bool is_bare,
                            enum fs_status (*take)(void *context,
                                                   const struct stream_message *message,
                                                   enum copy_fate fate, struct err *err),
                            void *context, struct err *err);

struct copying_state {
    struct copy_counts counts;
    uint64_t by_server; /* left out and not counted: the fenced stream's server wrote them */
    uint64_t echoed;    /* left out and not counted: a tail mirror took them from the successor */
    uint64_t dropped;   /* at most: a tail mirror that was full no longer has them */
    uint64_t copied;    /* by this process */
    uint64_t renamed;   /* to be copied by another id: other messages there have theirs */
    bool
        is_refused_by_config; /* the successor is sealed or full, and waiting will not change that */
    struct stream_state held; /* by the fenced stream */
    uint64_t read;            /* messages of both: it grows while it works */
};
void copying_state(const struct copying *copying, struct copying_state *out);

/*
 * Copy what copying_compare() found missing, in its order.
 *
 * Returns  ST_OK: each was acknowledged, or wants to be compared again; ST_REFUSED, ST_TIMEOUT, ST_IO:
 *          those before it are copied.
 */
enum fs_status copying_send(struct copying *copying, const struct api_right *right,
                            struct err *err);

#endif
