/*
 * ephemeral.h - the ephemeral consumers that a failover recreates.
 *
 * A subscriber without a durable name creates its consumer once, at its start, and gets nothing once
 * that is gone. So a failover that keeps names recreates the consumer. It raises the inactive_threshold,
 * because the client may need minutes to find the new region, and notes the old value in the metadata.
 *
 * See: docs/reference/consumers.md "Consumers without a durable name"
 */
#ifndef FARSHORE_CORE_EPHEMERAL_H
#define FARSHORE_CORE_EPHEMERAL_H

#include <stdint.h>

#include "farshore/core/util/json_decode.h"

#define EPHEMERAL_NOTE "farshore.inactive_threshold" /* its client's value, in nanoseconds */

/* Does the consumer end with its client, which would not create it again? False for ordered consumers,
 * those of mirrors, and an unknown config. */
bool consumer_is_ephemeral(struct json_span config);

/* Has a failover recreated it? */
bool ephemeral_is_recreated(struct json_span config);

/* How long a recreated consumer waits for a client that follows DNS records with this TTL. */
int64_t ephemeral_grace_ns(int64_t ttl_s);

#endif
