/*
 * queue_mirror.h - whether a mirror harms the work queue or interest stream that it copies.
 *
 * A mirror reads through a consumer, and on these streams each consumer changes what is retained.
 *
 * Source  docs/variants/special-streams.md "Work queues and interest streams"
 */
#ifndef FARSHORE_CORE_QUEUE_MIRROR_H
#define FARSHORE_CORE_QUEUE_MIRROR_H

#include "farshore/core/util/json_decode.h"

struct queue_hazard {
    const char *why;     /* "a work queue, and …"; NULL: a mirror is safe */
    bool loses_messages; /* else it can only block a consumer or a publisher */
    const char *fix;     /* what makes a mirror safe; NULL: `why` shows it */
    /* Only a survey sets these, for the checks of queue_window.h. Both are raw, and NULL if unknown. */
    const char *config, *consumers;
};

/*
 * The worst that a mirror can do to the stream with this config.
 *
 * consumers        the stream's, as an array of CONSUMER.INFO; they matter only for a work queue.
 * lowest, highest  the servers' versions. One that cannot be parsed is not taken to be safe.
 * is_unclustered   the stream's server is in no cluster.
 */
struct queue_hazard queue_mirror_hazard(struct json_span config, struct json_span consumers,
                                        const char *lowest, const char *highest,
                                        bool is_unclustered);

/* Does each subject of the work queue have a durable consumer that receives all its jobs? */
bool queue_has_workers(struct json_span config, struct json_span consumers);

#define QUEUE_SUBJECT_BYTES 512

/* Does the consumer with this config get every job on the subject now? NULL: on any one subject. */
bool queue_consumer_covers(struct json_span config, const char *subject);

/*
 * Find a subject of the work queue whose jobs a mirror takes now. is_covered() gets NULL where the config
 * does not show which subjects the queue stores.
 */
bool queue_find_uncovered(struct json_span config,
                          bool (*is_covered)(void *context, const char *subject), void *context,
                          char out[QUEUE_SUBJECT_BYTES]);

#endif
