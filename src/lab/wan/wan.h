/*
 * wan.h - the faults of the links between sites: cut, stall, delay and bandwidth. Pure.
 *
 * A link joins an unordered pair of sites. Each direction has a token bucket, which all its
 * connections share.
 */
#ifndef FARSHORE_LAB_WAN_H
#define FARSHORE_LAB_WAN_H

#include <stddef.h>
#include <stdint.h>

#include "lab/env/layout.h"

#define WAN_DELAY_MAX_MS 60000
#define WAN_BANDWIDTH_MAX INT64_C(100000000000)

/* A token bucket of bytes; a rate of 0 is unlimited. */
struct wan_bucket {
    int64_t bytes_per_s;
    int64_t tokens_bytes; /* may leave at once */
    int64_t mono_filled_ns;
};

struct wan_link {
    bool is_cut;
    bool is_stalled;
    int64_t delay_ms;             /* added to the round trip; half in each direction */
    int64_t bytes_per_s;          /* 0: unlimited */
    struct wan_bucket buckets[2]; /* [0] from the lower site to the higher, [1] back */
    int64_t bytes[2];             /* carried so far */
};

struct wan {
    struct wan_link links[LAB_PLACES_MAX][LAB_PLACES_MAX]; /* only [low][high] is used */
};

struct wan_link *wan_link(struct wan *wan, int place_a, int place_b);

/* The index of a direction in buckets[] and bytes[]. */
int wan_direction(int from, int to);

void wan_set_bandwidth(struct wan_link *link, int64_t bytes_per_s, int64_t mono_now_ns);

/* Remove every fault. Returns false if there was none. */
bool wan_heal(struct wan_link *link, int64_t mono_now_ns);

bool wan_is_plain(const struct wan_link *link);

/* Half of the link's added round-trip time. */
int64_t wan_one_way_ns(const struct wan_link *link);

/* How many bytes a connection may buffer in one direction before it stops reading. */
size_t wan_flow_limit(const struct wan_link *link);

/* Refill, and return how many of want bytes may be sent. Pass those sent to wan_bucket_take(). */
int64_t wan_bucket_allow(struct wan_bucket *bucket, int64_t want, int64_t mono_now_ns);
void wan_bucket_take(struct wan_bucket *bucket, int64_t count);

/* Nanoseconds until a useful amount may go; 0 when it may now. */
int64_t wan_bucket_wait_ns(const struct wan_bucket *bucket);

#endif
