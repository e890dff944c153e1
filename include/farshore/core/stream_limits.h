/*
 * stream_limits.h - what kind of stream a name stands for, and how two streams' limits differ.
 */
#ifndef FARSHORE_CORE_STREAM_LIMITS_H
#define FARSHORE_CORE_STREAM_LIMITS_H

#include <stdbool.h>

#include "farshore/core/json_decode.h"

/* Without a consumer reset, a failover acknowledges at most this much to reach an ack floor. */
#define SKIP_MOST_MSGS 200000
#define SKIP_MOST_BYTES 256000000

/* Clients find a KV bucket or an object store by its stream's name, and under no other. */
bool stream_is_kv(const char *stream);
bool stream_is_bucket(const char *stream); /* either kind */

/* From 2.14 on, a mirror of a work queue or interest stream has a durable consumer on its origin. It is no application's, and is never created again. */
bool consumer_is_of_mirror(struct json_span config);

/*
 * Append how a mirror's retention and limits differ from its origin's, if they do:
 * "retention limits instead of workqueue, max_age unlimited instead of 3d".
 */
void stream_limits_put_differences(struct json_span origin, struct json_span mirror,
                                   struct strbuf *out);

#endif
