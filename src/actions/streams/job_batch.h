/*
 * job_batch.h - read many jobs by one direct get, which costs the servers half as much as a get of each.
 */
#ifndef FARSHORE_ACTIONS_JOB_BATCH_H
#define FARSHORE_ACTIONS_JOB_BATCH_H

#include "farshore/actions/api.h"

struct job_batch {
    struct api *api;
    const char *region, *queue;
    uint64_t first, last; /* sequences */
    uint64_t bytes;       /* it ends with the job that exceeds them */
};

/*
 * Append the first of these jobs as the lines of a page (core/formats/queue_copy.h). Their headers lose their order.
 *
 * covered  the queue has no other job from `first` up to this one; 0 if the replica that answered had none.
 * Returns  ST_OK; ST_CORRUPT if a reply is not the queue's next job; as bulk_take(). Then `out` is unusable.
 */
enum fs_status job_batch_get(const struct job_batch *batch, struct strbuf *out, uint64_t *covered,
                             struct err *err);

#endif
