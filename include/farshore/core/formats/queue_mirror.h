/*
 * queue_mirror.h - whether a mirror harms the work queue or interest stream that it copies.
 *
 * A mirror reads through a consumer, and on these streams each consumer changes what is retained.
 *
 * Source  docs/variants/special-streams.md "Work queues and interest streams"
 */
#ifndef FARSHORE_CORE_QUEUE_MIRROR_H
#define FARSHORE_CORE_QUEUE_MIRROR_H

#include "farshore/base/err.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/stream_ref.h"

struct queue_hazard {
    const char *why;     /* "a work queue, and …"; NULL: a mirror is safe */
    bool loses_messages; /* else it can only block a consumer or a publisher */
    const char *fix;     /* what makes a mirror safe; NULL: `why` shows it */
    /* Only a survey sets these, for check_queues.c. Both are raw, and NULL if unknown. */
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

/* With the value "always" in a queue's metadata, its owner accepts a mirror where it can have no copy. */
#define QUEUE_MIRROR_KEY "farshore.mirror"
bool queue_accepts_mirror(const struct stream_config *queue);

#define QUEUE_NEEDS_NAMES "a queue, whose jobs a mirror can take or hold back; " QUEUE_NAMES_FIX
#define QUEUE_NAMES_FIX                                                                            \
    "set failover.keep_names to true for a copy that cannot, or accept a mirror "                  \
    "with " QUEUE_MIRROR_KEY "=always in the queue's metadata"

/* Would a limit of the work queue not hold a day of jobs, at its average rate? A mirror that is down keeps them in it. */
bool queue_is_too_small(const struct stream_config *queue, uint64_t last_seq, int64_t used_ns,
                        int64_t job_bytes);

/* ---- what releases up to 0.8.0 have left on a mirrored queue ---- */

/* The *window* feeds one mirror or tail mirror, whose config names it. The *hold* is a consumer that nothing reads. */
#define QUEUE_WINDOW_PREFIX "FARSHORE_MIRROR_"
#define QUEUE_HOLD "FARSHORE_HOLD"

bool queue_is_own_consumer(const char *name);

/* Read the window that this config of a mirror or tail mirror names, and its queue. False if it names none. */
bool queue_read_window(struct json_span config, char queue[STREAM_NAME_BYTES],
                       char window[STREAM_NAME_BYTES]);

/* Append a mirror's config, so that the servers create its consumer. Returns as edit_object(). */
enum fs_status queue_put_without_window(struct json_span config, struct strbuf *out,
                                        struct err *err);

#endif
