/*
 * job_copier.h - keep the pages of a queue's copy equal to its unfinished jobs (core/formats/queue_copy.h).
 *
 * The copier only reads the queue. All that it knows is in the two streams, so any process can go on.
 *
 * Thread  any but the event loop's; one at a time for each copier.
 */
#ifndef FARSHORE_ACTIONS_JOB_COPIER_H
#define FARSHORE_ACTIONS_JOB_COPIER_H

#include "farshore/actions/api.h"

struct job_copier;

struct copier_round {
    struct api *api; /* in the queue's account */
    const struct permit *permit;
    const char *queue, *queue_region, *copy, *region;
    int64_t free_bytes; /* on the fullest server of `region`; -1 if unknown */
};

enum copier_state {
    COPIER_IDLE,     /* the queue has not changed since the last round */
    COPIER_FOLLOWS,  /* it has, and the copy has its jobs */
    COPIER_BEHIND,   /* the next round is due at once */
    COPIER_NO_SPACE, /* the copy has used its budget, and only removes jobs */
};

struct job_copier *job_copier_open(void); /* NULL without memory */
void job_copier_close(struct job_copier *copier);
DEFINE_AUTO(job_copier_close, struct job_copier *)

/*
 * Copy some new jobs, and remove the finished ones about once a second.
 *
 * Returns  ST_OK; ST_END if the copy is no longer one, or has the jobs of an earlier queue, which it keeps;
 *          ST_AGAIN if another process writes it; ST_REFUSED if the login lacks a permission; or why a
 *          request has failed. A later round may follow any of them.
 */
enum fs_status job_copier_take_round(struct job_copier *copier, const struct copier_round *round,
                                     enum copier_state *out, struct err *err);

/* Take rounds until the copy has caught up, for about a second at most. ST_FULL at its budget; else as above. */
enum fs_status job_copier_catch_up(struct job_copier *copier, const struct copier_round *round,
                                   struct err *err);

/* Call it before a stream with this config is created. It does nothing unless that is a queue's copy. */
enum fs_status job_copier_create_pages(struct api *api, const struct api_right *right,
                                       const char *region, struct json_span config,
                                       struct err *err);

#endif
