/*
 * wan.c - the faults of each link, and the token buckets that limit its bandwidth.
 *
 * How:   a bucket gains whole bytes, and its fill time advances only by those, so that nothing is
 *        lost to rounding.
 * Rules: the caller passes in the time. A bucket holds 20 ms worth of bytes, but at least one
 *        packet.
 * See:   tests/unit/lab/wan/test_wan.c
 */
#include "wan.h"

#include "farshore/base/duration.h"

#define BURST_NS (20 * NS_PER_MS)
#define BURST_MIN_BYTES 1500
#define LIMIT_BASE_BYTES (256 * 1024)
#define LIMIT_DELAYED_BYTES (16 * 1024 * 1024)

struct wan_link *wan_link(struct wan *wan, int place_a, int place_b)
{
    return place_a < place_b ? &wan->links[place_a][place_b] : &wan->links[place_b][place_a];
}

int wan_direction(int from, int to)
{
    return from < to ? 0 : 1;
}

static int64_t bucket_burst(const struct wan_bucket *bucket)
{
    int64_t burst = bucket->bytes_per_s / (NS_PER_S / BURST_NS);

    return burst > BURST_MIN_BYTES ? burst : BURST_MIN_BYTES;
}

void wan_set_bandwidth(struct wan_link *link, int64_t bytes_per_s, int64_t mono_now_ns)
{
    link->bytes_per_s = bytes_per_s;
    for (int i = 0; i < 2; i++) {
        link->buckets[i] = (struct wan_bucket){
            .bytes_per_s = bytes_per_s, .tokens_bytes = 0, .mono_filled_ns = mono_now_ns};
    }
}

bool wan_is_plain(const struct wan_link *link)
{
    return !link->is_cut && !link->is_stalled && link->delay_ms == 0 && link->bytes_per_s == 0;
}

bool wan_heal(struct wan_link *link, int64_t mono_now_ns)
{
    bool was_plain = wan_is_plain(link);

    link->is_cut = false;
    link->is_stalled = false;
    link->delay_ms = 0;
    wan_set_bandwidth(link, 0, mono_now_ns);
    return !was_plain;
}

int64_t wan_one_way_ns(const struct wan_link *link)
{
    return link->delay_ms * NS_PER_MS / 2;
}

/* A narrow link must push its backlog back to the sender; a delayed one must hold what is in
 * flight. */
size_t wan_flow_limit(const struct wan_link *link)
{
    if (link->delay_ms == 0) {
        return LIMIT_BASE_BYTES;
    }
    if (link->bytes_per_s == 0 || link->bytes_per_s >= LIMIT_DELAYED_BYTES) {
        return LIMIT_DELAYED_BYTES;
    }
    int64_t in_flight = link->bytes_per_s * link->delay_ms / 2000;
    in_flight = in_flight < LIMIT_DELAYED_BYTES ? in_flight : LIMIT_DELAYED_BYTES;
    return (size_t)(LIMIT_BASE_BYTES + in_flight);
}

static void bucket_fill(struct wan_bucket *bucket, int64_t mono_now_ns)
{
    int64_t burst = bucket_burst(bucket);
    int64_t elapsed_ns = mono_now_ns - bucket->mono_filled_ns;

    __extension__ typedef __int128 wide; /* 10^11 bytes a second × 10^9 ns overflow 64 bits */
    int64_t gained = (int64_t)((wide)bucket->bytes_per_s * elapsed_ns / NS_PER_S);
    if (gained <= 0) {
        return;
    }
    bucket->mono_filled_ns += (int64_t)((wide)gained * NS_PER_S / bucket->bytes_per_s);
    bucket->tokens_bytes += gained;
    if (bucket->tokens_bytes >= burst) {
        bucket->tokens_bytes = burst;
        bucket->mono_filled_ns = mono_now_ns;
    }
}

int64_t wan_bucket_allow(struct wan_bucket *bucket, int64_t want, int64_t mono_now_ns)
{
    if (bucket->bytes_per_s == 0) {
        return want;
    }
    bucket_fill(bucket, mono_now_ns);
    return bucket->tokens_bytes < want ? bucket->tokens_bytes : want;
}

void wan_bucket_take(struct wan_bucket *bucket, int64_t count)
{
    if (bucket->bytes_per_s != 0) {
        bucket->tokens_bytes -= count;
    }
}

int64_t wan_bucket_wait_ns(const struct wan_bucket *bucket)
{
    if (bucket->bytes_per_s == 0) {
        return 0;
    }
    /* A quarter of a burst: small enough for a smooth flow, large enough not to spin. */
    int64_t useful = bucket_burst(bucket) / 4 - bucket->tokens_bytes;
    if (useful <= 0) {
        return 0;
    }
    return useful * NS_PER_S / bucket->bytes_per_s + 1;
}
