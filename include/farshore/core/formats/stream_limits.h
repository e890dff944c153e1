/*
 * stream_limits.h - classify streams and consumers, and compare the limits of two streams.
 */
#ifndef FARSHORE_CORE_STREAM_LIMITS_H
#define FARSHORE_CORE_STREAM_LIMITS_H

#include "farshore/core/util/json_decode.h"

/* Without a consumer reset, a failover acknowledges at most this much to reach an ack floor. */
#define SKIP_MOST_MSGS 200000
#define SKIP_MOST_BYTES 256000000

/* Clients find a KV bucket or an object store by its stream's name, and under no other. */
bool stream_is_kv(const char *stream);
bool stream_is_bucket(const char *stream); /* either kind */

/* From 2.14 on, a mirror of a work queue or interest stream has a durable consumer on its origin. It is no application's, and is never created again. */
bool consumer_is_of_mirror(struct json_span config);

/*
 * Does the consumer keep its position while no client uses it? A durable one does. So does one with only a
 * `name`, if its client has set an inactive_threshold of over 5 minutes and it is no ordered consumer.
 */
bool consumer_outlives_client(struct json_span config);

/* The prefix of the request that creates the consumer: JS_DURABLE_CREATE or JS_CONSUMER_CREATE. */
const char *consumer_create_prefix(struct json_span config);

/* The name of such a consumer. False: it has none, or the name does not fit. */
bool consumer_read_name(struct json_span config, char *out, size_t out_bytes);

/*
 * Append how a mirror's retention and limits differ from its origin's, if they do:
 * "retention limits instead of workqueue, max_age unlimited instead of 3d".
 */
void stream_limits_put_differences(struct json_span origin, struct json_span mirror,
                                   struct strbuf *out);

/* One limit of a config; 0: unlimited. */
int64_t stream_limit_read(struct json_span config, const char *name);

#endif
