/*
 * account_tier.h - what an account's limits leave for a stream with a given number of replicas.
 *
 * An account has either one set of limits, which counts every replica, or a tier for each number of
 * replicas, whose limit is for one of them.
 */
#ifndef FARSHORE_CORE_ACCOUNT_TIER_H
#define FARSHORE_CORE_ACCOUNT_TIER_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/core/json_decode.h"

struct account_tier {
    bool is_tiered;
    bool is_missing; /* the account has tiers, and none for that number */
    bool needs_max_bytes;
    int64_t free_bytes[2]; /* for all replicas together, on disk and in memory; -1 no limit */
};

/* info: the account's reply to $JS.API.INFO. */
struct account_tier account_tier_of(struct json_span info, int64_t replicas);

#endif
