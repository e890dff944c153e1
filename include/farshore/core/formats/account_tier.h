/*
 * account_tier.h - what an account's limits leave for a stream with a given number of replicas.
 *
 * An account has either one set of limits, which counts every replica, or a tier for each number of
 * replicas, whose limit is for one of them.
 */
#ifndef FARSHORE_CORE_ACCOUNT_TIER_H
#define FARSHORE_CORE_ACCOUNT_TIER_H

#include <stdint.h>

#include "farshore/core/util/json_decode.h"

#define ACCOUNT_TIERS 5
#define SMALL_MESSAGE_BYTES 128 /* as stored, with its subject */

struct account_tier {
    int64_t replicas; /* of the stream that the tier is for */
    bool is_tiered;
    bool is_missing; /* the account has tiers, and none for that number */
    bool needs_max_bytes;
    int64_t free_bytes[2];  /* for all replicas together, on disk and in memory; -1 no limit */
    int64_t limit_bytes[2]; /* as the account states them; -1 no limit */
    int64_t max_stream_bytes[2], max_streams; /* 0 no limit */
    int64_t max_consumers;                    /* of each stream; 0 no limit */
    int64_t streams;
    int64_t reported_bytes[2]; /* reserved, as the account reports it; 0 if unknown */
};

/* The max_bytes of an account's streams, by their replicas less one, on disk and in memory. */
struct reservations {
    int64_t bytes[ACCOUNT_TIERS][2];
};

/* Add a stream. One without a positive max_bytes reserves nothing. */
void reservations_add(struct reservations *sums, int64_t replicas, bool is_in_memory,
                      int64_t max_bytes);

/* info: the account's reply to $JS.API.INFO. */
struct account_tier account_tier_of(struct json_span info, int64_t replicas);

/*
 * The reservations that a server counts against the tier's limit_bytes.
 *
 * An account without tiers reports them with their replicas only from 2.14.11 and 2.15.4 on, so this
 * sums its streams. Whatever it reports beyond that sum is taken to have the tier's replicas, as
 * servers before 2.12.5 count all streams.
 */
int64_t account_tier_reserved(const struct account_tier *tier, const struct reservations *streams,
                              bool is_in_memory);

/* The highest max_bytes that this leaves for one more stream; INT64_MAX if there is no limit. */
int64_t account_tier_reservable(const struct account_tier *tier, const struct reservations *streams,
                                bool is_in_memory);

/* Is there space for the tier's number of replicas, of so many bytes each? */
bool account_tier_has_space(const struct account_tier *tier, int64_t bytes, bool is_in_memory);

/* Does the tier exist, and allow this many more streams? */
bool account_tier_has_place(const struct account_tier *tier, int64_t streams);

/* How many consumers a stream with its own max_consumers may have. 0 means no limit, in both. */
int64_t account_tier_consumer_limit(const struct account_tier *tier, uint64_t max_consumers);

#endif
