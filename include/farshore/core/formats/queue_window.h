/*
 * queue_window.h - the consumer through which a mirror or tail mirror reads a queue.
 *
 * A work queue or interest stream keeps a finished job until its copies have acknowledged it too. The
 * consumer that the servers create for a copy does that only every 1,000 jobs. So farshore creates one
 * with a small max_ack_pending, the *window*, and names it in the copy's config.
 *
 * Source  docs/variants/special-streams.md "Work queues and interest streams"
 */
#ifndef FARSHORE_CORE_QUEUE_WINDOW_H
#define FARSHORE_CORE_QUEUE_WINDOW_H

#include "farshore/base/err.h"
#include "farshore/core/formats/stream_info.h"

#define QUEUE_WINDOW_PREFIX "FARSHORE_MIRROR_"
#define QUEUE_WINDOW_NAME_BYTES (sizeof(QUEUE_WINDOW_PREFIX) + 16)
#define QUEUE_WINDOW_LEAST 64  /* jobs */
#define QUEUE_WINDOW_MOST 1000 /* the servers' own */

/* With the value "always" in a queue's metadata, its owner asks for a mirror despite a small limit. */
#define QUEUE_MIRROR_KEY "farshore.mirror"

/* From nats-server 2.15 on, do copies in the same JetStream get a window? */
bool queue_suits_window(const struct stream_config *origin);

/* The same for the server whose STREAM.INFO has this config. */
bool queue_takes_window(const struct stream_config *origin);

/* Does this config of a mirror or tail mirror name a window? */
bool queue_has_window(struct json_span config);

/* The name of the stream that such a config copies. False if it copies none. */
bool queue_window_origin(struct json_span config, char *out, size_t out_bytes);

/* The name of the window of the copy with this name. */
const char *queue_window_name(const char *copy, char out[QUEUE_WINDOW_NAME_BYTES]);

/* Append the config of a copy, which now names its window. Returns as edit_object(). */
enum fs_status queue_put_window(struct json_span config, struct strbuf *out, struct err *err);

/* Append the body that creates the window of that copy, or changes its size. */
void queue_put_window_request(const char *queue, const char *copy, int64_t jobs,
                              struct strbuf *out);

/* What a queue has for its copies. */
#define QUEUE_WINDOWS_MOST 4
struct queue_feeds {
    struct queue_feed {
        char name[QUEUE_WINDOW_NAME_BYTES];
        int64_t jobs;
    } windows[QUEUE_WINDOWS_MOST]; /* the first ones */
    size_t count;
    bool has_hold;
};

/* consumers is an array of CONSUMER.INFO. */
struct queue_feeds queue_feeds_of(struct json_span consumers);

/* The window of the copy with this name; NULL if it has none. */
const struct queue_feed *queue_feed_of(const struct queue_feeds *feeds, const char *copy);

/* ---- sizes ---- */

/* The jobs that a stream has received in a time. */
struct queue_flow {
    int64_t jobs, span_ns;
};

/* Since a queue was created. Times are UTC; last_ns is that of its last job, and 0 if it had none. */
struct queue_flow queue_flow_of_queue(const struct stream_config *config, uint64_t last_seq,
                                      int64_t created_ns, int64_t last_ns);

/* What a mirror shows of it. That is more recent, and not distorted by a failover. */
struct queue_flow queue_flow_of_mirror(uint64_t first_seq, uint64_t last_seq, int64_t first_ns,
                                       int64_t last_ns);

/* A window for about two seconds of that flow, within the queue's consumer_limits. */
int64_t queue_window_for(const struct stream_config *config, struct queue_flow flow);

/* Would a copy with this window soon fall behind that flow, and is a larger one possible? */
bool queue_window_is_outgrown(const struct stream_config *config, int64_t window,
                              struct queue_flow flow);

/*
 * While its mirror is down, a work queue keeps its finished jobs. True if a limit would not hold a day of
 * them, and its owner has not asked for a mirror all the same.
 *
 * job_bytes  their average size; 0 if it is unknown.
 */
bool queue_is_too_small(const struct stream_config *config, struct queue_flow flow,
                        int64_t job_bytes);

#define QUEUE_TOO_SMALL                                                                            \
    "a work queue whose limit would not hold a day of jobs, and finished jobs stay in it while "   \
    "its mirror is down"
#define QUEUE_TOO_SMALL_FIX                                                                        \
    "raise the limit, or accept that with " QUEUE_MIRROR_KEY "=always in the queue's metadata"
#define QUEUE_ASSUMED_JOB_BYTES 1024

#endif
