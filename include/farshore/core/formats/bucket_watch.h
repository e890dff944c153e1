/*
 * bucket_watch.h - close a bucket's copy to listings, without ending the watchers that run.
 *
 * Why:   a listing of the incomplete copy would lack keys. But a watcher that has lost its consumer sends the
 *        same kind of request, and nats.go gives up if that is refused, or if no stream has the name.
 * How:   such a watcher retries only while it gets no heartbeats. So the run creates a paused consumer on the
 *        interim stream for the inbox of its last retry. The servers send those heartbeats, also if the run dies.
 *        A watcher that its origin still serves is prompted first. Such heartbeats disagree with what it has
 *        received, so it retries at once.
 * Facts: the servers give a stream's consumer_limits.max_ack_pending to each new consumer, and then refuse a push
 *        consumer without acks (10082). Every listing and watcher is one. So the copy is closed from its creation,
 *        and its promotion to the owner's config opens it.
 * See:   docs/guide/applications.md "Listings during the copy"; tests/integration/keep_names/watches.py
 */
#ifndef FARSHORE_CORE_BUCKET_WATCH_H
#define FARSHORE_CORE_BUCKET_WATCH_H

#include "farshore/base/err.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/stream_ref.h"

#define WATCH_MARK "farshore: holds a watcher while its bucket is copied" /* a description */
#define WATCH_ACK_LIMIT 1000 /* the servers' default, so a new consumer with acks is as usual */

/* Values of HOLD_WATCHES. */
#define WATCH_COUNT "watches"        /* planned: the watchers before the outage */
#define WATCH_AWAITS "awaits"        /* planned: every watcher gets the time to retry */
#define WATCH_PROMPTS "prompts"      /* planned: the origin may still serve watchers */
#define WATCH_CLOSES "closes_bucket" /* kept: whether the copy is to be closed */

enum watch_retry {
    WATCH_NO_RETRY,
    WATCH_CAN_BE_HELD, /* of nats.go or nats.py */
    WATCH_CANNOT_BE_HELD,
};

/* What is this CONSUMER.CREATE request? Unless it is no retry, `stream` gets its bucket's stream. */
enum watch_retry watch_retry_of(const char *subject, struct json_span body,
                                char stream[STREAM_NAME_BYTES]);

/* From the CONSUMER.INFO of a running consumer: is it a watcher's? */
enum watch_retry watch_kind_of(struct json_span info);

/* Append the config with which that watcher would retry. Returns as edit_object(). */
enum fs_status watch_put_retry(struct json_span info, struct strbuf *out, struct err *err);

/* Append the config of the consumer that holds the watcher of a retry's config. Returns as edit_object(). */
enum fs_status watch_put_holding(struct json_span config, struct strbuf *out, struct err *err);

/* Likewise from that config, for the consumer that serves the watcher from the new stream. */
enum fs_status watch_put_serving(struct json_span holding, struct strbuf *out, struct err *err);

#endif
