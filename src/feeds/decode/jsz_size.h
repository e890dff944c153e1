/*
 * jsz_size.h - how large the replies to a JSZ request with consumers may be. Private to feeds.
 *
 * JSZ has no pages within an account, and a server closes a connection that has more than max_pending
 * bytes waiting.
 */
#ifndef FARSHORE_SRC_FEEDS_JSZ_SIZE_H
#define FARSHORE_SRC_FEEDS_JSZ_SIZE_H

#include <stdint.h>

#define JSZ_PENDING_BYTES (INT64_C(64) << 20) /* the servers' default, and the feed's own inbox */
#define JSZ_ITEM_BYTES 1200                   /* a replicated stream or consumer, with its config */
#define JSZ_ITEMS_MOST 10000000

/* What may be in flight at once. A quarter is left for other replies. max_pending_bytes: 0 unknown. */
static inline int64_t jsz_budget_bytes(int64_t max_pending_bytes)
{
    int64_t bytes = max_pending_bytes;
    return (bytes > 0 && bytes < JSZ_PENDING_BYTES ? bytes : JSZ_PENDING_BYTES) / 4 * 3;
}

/* A count that a server reported, within bounds that are safe to multiply. */
static inline int64_t jsz_bounded(int64_t count)
{
    return count < 0 ? 0 : count > JSZ_ITEMS_MOST ? JSZ_ITEMS_MOST : count;
}

#endif
