/*
 * account_tier.c - see include/farshore/core/formats/account_tier.h.
 *
 * Facts: a tier reports its usage for all replicas, and its limit for one.
 * See:   nats-server jetstream_cluster.go (tieredStreamAndReservationCount);
 *        tests/integration/setup/reservations.py compares the sum with a server's
 */
#include "farshore/core/formats/account_tier.h"

#include "farshore/core/util/wide.h"

static int64_t free_bytes_of(struct json_span usage, bool is_in_memory, int64_t factor)
{
    int64_t limit =
        wide_signed(json_u64(usage, is_in_memory ? "limits.max_memory" : "limits.max_storage"));
    int64_t used = wide_signed(json_u64(usage, is_in_memory ? "memory" : "storage"));
    return limit > 0 ? wide_count(wide_scale(limit, factor, 1) - used) : -1;
}

static int64_t read_number(struct json_span usage, const char *path, int64_t least)
{
    int64_t number = least;
    return json_get_i64(usage, path, &number) ? wide_later(number, least) : least;
}

struct account_tier account_tier_of(struct json_span info, int64_t replicas)
{
    char name[] = "R1";
    replicas = wide_clamp(replicas, 1, 9);
    name[1] = (char)('0' + replicas);
    struct json_span tiers = json_get(info, "tiers");
    bool is_tiered = tiers.length > sizeof("null");
    struct json_span usage = is_tiered ? json_get(tiers, name) : info;
    int64_t factor = is_tiered ? replicas : 1;
    return (struct account_tier){
        .replicas = replicas,
        .is_tiered = is_tiered,
        .is_missing = usage.length == 0 && is_tiered,
        .needs_max_bytes = json_is_true(usage, "limits.max_bytes_required"),
        .free_bytes = {free_bytes_of(usage, false, factor), free_bytes_of(usage, true, factor)},
        .limit_bytes = {read_number(usage, "limits.max_storage", -1),
                        read_number(usage, "limits.max_memory", -1)},
        .max_stream_bytes = {read_number(usage, "limits.storage_max_stream_bytes", 0),
                             read_number(usage, "limits.memory_max_stream_bytes", 0)},
        .max_streams = read_number(usage, "limits.max_streams", 0),
        .max_consumers = read_number(usage, "limits.max_consumers", 0),
        .streams = read_number(usage, "streams", 0),
        .reported_bytes = {read_number(usage, "reserved_storage", 0),
                           read_number(usage, "reserved_memory", 0)}};
}

void reservations_add(struct reservations *sums, int64_t replicas, bool is_in_memory,
                      int64_t max_bytes)
{
    int64_t *sum = &sums->bytes[wide_clamp(replicas, 1, ACCOUNT_TIERS) - 1][is_in_memory];
    *sum = wide_add(*sum, wide_count(max_bytes));
}

/* How often the max_bytes of a stream with so many replicas counts in the tier. */
static int64_t weight_of(const struct account_tier *tier, int64_t replicas)
{
    if (tier->is_tiered) {
        return replicas == tier->replicas ? 1 : 0;
    }
    return replicas;
}

int64_t account_tier_reserved(const struct account_tier *tier, const struct reservations *streams,
                              bool is_in_memory)
{
    int64_t reserved = 0;
    for (int64_t replicas = 1; replicas <= ACCOUNT_TIERS; replicas++) {
        int64_t bytes = streams->bytes[replicas - 1][is_in_memory];
        reserved = wide_add(reserved, wide_scale(bytes, weight_of(tier, replicas), 1));
    }
    int64_t unlisted = wide_minus(tier->reported_bytes[is_in_memory], reserved);
    return wide_add(reserved, wide_scale(unlisted, weight_of(tier, tier->replicas), 1));
}

int64_t account_tier_reservable(const struct account_tier *tier, const struct reservations *streams,
                                bool is_in_memory)
{
    int64_t limit = tier->limit_bytes[is_in_memory];
    if (limit < 0) {
        return INT64_MAX;
    }
    int64_t left = wide_minus(limit, account_tier_reserved(tier, streams, is_in_memory));
    return tier->is_tiered ? left : left / tier->replicas;
}

bool account_tier_has_space(const struct account_tier *tier, int64_t bytes, bool is_in_memory)
{
    int64_t left = tier->free_bytes[is_in_memory];
    return left < 0 || wide_scale(bytes, tier->replicas, 1) < left;
}

bool account_tier_has_place(const struct account_tier *tier, int64_t streams)
{
    return !tier->is_missing &&
           (tier->max_streams == 0 || tier->max_streams - tier->streams >= streams);
}

int64_t account_tier_consumer_limit(const struct account_tier *tier, uint64_t max_consumers)
{
    int64_t own = wide_signed(max_consumers);
    return own > 0 && (tier->max_consumers == 0 || own < tier->max_consumers) ? own
                                                                              : tier->max_consumers;
}
