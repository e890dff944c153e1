/*
 * consumer_skip.h - move a pull consumer forward by fetching its messages and acknowledging them.
 *
 * Servers before 2.14 have no other way that leaves the consumer's deliver policy as it is.
 *
 * Thread  one run's; no stream_reader of the region may be open.
 */
#ifndef FARSHORE_ACTIONS_CONSUMER_SKIP_H
#define FARSHORE_ACTIONS_CONSUMER_SKIP_H

#include "farshore/actions/api.h"

#define CONSUMER_SKIP_EXPIRES_NS INT64_C(500000000) /* of its pull requests */

struct consumer_skip {
    const char *region, *stream, *consumer;
    uint64_t count;     /* messages to skip */
    uint64_t last_seq;  /* a message after this sequence is never acknowledged */
    uint64_t max_batch; /* of its config; 0 no limit */
    bool needs_acks;
};

/*
 * Returns  ST_OK; ST_END: a message after last_seq was fetched, too; ST_TIMEOUT: the consumer delivers
 *          too slowly, or nothing; as api_change() and bulk_take().
 */
enum fs_status consumer_skip(struct api *api, const struct api_right *right,
                             const struct consumer_skip *skip, struct err *err);

#endif
