/*
 * pull_log.h - the inboxes of the clients that pull from consumers, as an observer saw them.
 *
 * A client's pull request is lost when its consumer is created again or moves, and no server reports
 * the request's inbox. So an observer listens to pull requests during an outage or a move, and
 * stores their inboxes in FARSHORE_STATE. The step WAKE_CLIENTS reads them (docs/reference/consumers.md).
 * If the step has `expect`, it wakes the clients of `stream` through that stream's consumers.
 *
 *   pulls.status   {"since_ms":N,"at_ms":N}, rewritten while the observer listens; "denied" if it may not
 *   pulls.0 - .63  {"since_ms":N,"pulls":[{"account","stream","consumer","inbox","batch","max_bytes"}]}
 *                  A row is one client, with its newest inbox, and "counts":true if it numbers its requests.
 *                  One that asks for no heartbeats has "no_heartbeat":true, and may have a "group".
 *   pulls.sampled-0 - .sampled-63   the same, only of clients without heartbeats, and written on any day
 */
#ifndef FARSHORE_CORE_PULL_LOG_H
#define FARSHORE_CORE_PULL_LOG_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/util/json_decode.h"

#define PULL_KEY_PREFIX "$KV.FARSHORE_STATE.pulls."
#define PULL_STATUS_KEY "status"
#define PULL_SAMPLE_KEYS "sampled-"
/* A member of the requests that a bridge repeats, which are not logged. Servers ignore it. */
#define PULL_REPEATED_KEY "farshore"
#define PULL_SHARDS 64
#define PULL_SHARD_ROWS 256
#define PULL_CONSUMER_ROWS 32 /* the inboxes of stopped clients must not fill a shard */
#define PULL_NAME_BYTES 256
#define PULL_INBOX_BYTES 128
#define PULL_GROUP_BYTES 17 /* servers allow 16 characters */

struct pull {
    char stream[PULL_NAME_BYTES], consumer[PULL_NAME_BYTES], inbox[PULL_INBOX_BYTES];
    char group[PULL_GROUP_BYTES]; /* its priority group; "" none */
    uint64_t batch, max_bytes;    /* the largest that the client requested */
    bool is_fetch;                /* it lacks the heartbeat of a consume loop */
    bool lacks_heartbeat;         /* it has none at all, so its client may have no timer */
    bool counts;                  /* the client was seen with several numbered reply subjects */
    size_t login;                 /* in a shard: which of the observer's logins saw it */
    uint64_t order;               /* in a shard: higher for a later request */
};

/* The newest inboxes of the streams that pull_shard_of() maps to it. Zero it first. */
struct pull_shard {
    uint64_t version; /* raised when pull_shard_put() would write something else */
    uint64_t requests;
    size_t count;
    struct pull rows[PULL_SHARD_ROWS];
};

size_t pull_shard_of(const char *stream);

/* Read a client's pull request. False if it is malformed, does not wait, is farshore's, has both
 * heartbeats and a priority group, or if its reply subject (may be NULL) does not begin with _INBOX. */
bool pull_parse(const char *subject, const char *reply, struct json_span body, struct pull *out);

/* Add or refresh a client. False if the shard was full, and its oldest client was dropped. */
bool pull_shard_add(struct pull_shard *shard, const struct pull *pull);

/* Append the shard's stored value. accounts: the key of each login's account, or "" if unknown. */
void pull_shard_put(const struct pull_shard *shard, const char *const *accounts, int64_t since_ms,
                    struct strbuf *out);

/* Add the stream's valid rows of a stored value to `out`. A row of an unknown account matches every
 * account. Earlier releases stored a row for each inbox, and those of one client are merged. */
void pull_shard_read(struct json_span value, const char *account, const char *stream,
                     struct pull_shard *out);

/* False for a consumer whose clients are left alone if they have heartbeats. info: its CONSUMER.INFO. */
bool pull_can_wake(struct json_span info);

#define PULL_LEAVE (-1)

/*
 * For how long must the consumer stay as it is to prove that this client has lost its request?
 *
 * info     its consumer's CONSUMER.INFO.
 * Returns  nanoseconds, at most a second; 0 if the request is lost; PULL_LEAVE if the client may be
 *          working, or a status could harm it.
 */
int64_t pull_doubt_ns(const struct pull *pull, struct json_span info);

/* Append a pull request that has expired on arrival. It gets no message, only the status
 * "408 Request Timeout" with the client's whole batch as unused. info: as above. */
void pull_put_expired(const struct pull *pull, struct json_span info, struct strbuf *out);

/* Is it the inbox of a run? */
bool pull_is_own_inbox(const char *inbox);

#endif
