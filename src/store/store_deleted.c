/*
 * store_deleted.c - the sequences whose messages are deleted, although their records may remain.
 *
 * Facts: a running server writes index.db every few minutes, so after a crash it is out of date. What
 *        it lists as deleted still is.
 */
#include "store_deleted.h"

#include <stdlib.h>

#define INDEX_MAGIC 11
#define INDEX_VERSION_MOST 4
#define SET_MAGIC_AND_VERSION (22 | 2 << 8)
#define SET_NODE_WORDS 32

void store_deleted_add(struct store_deleted *deleted, uint64_t first, uint64_t last)
{
    if (last <= deleted->after_seq || last < first) {
        return;
    }
    deleted->is_sorted = false;
    if (deleted->count > 0 && first > 0 && deleted->ranges[deleted->count - 1].last == first - 1) {
        deleted->ranges[deleted->count - 1].last = last;
        return;
    }
    if (deleted->count == deleted->capacity) {
        size_t capacity = 2 * deleted->capacity + 64;
        struct store_range *grown = reallocarray(deleted->ranges, capacity, sizeof(*grown));
        if (grown == NULL) {
            deleted->has_failed = true;
            return;
        }
        deleted->ranges = grown;
        deleted->capacity = capacity;
    }
    deleted->ranges[deleted->count++] = (struct store_range){first, last};
}

static int compare_ranges(const void *a, const void *b)
{
    const struct store_range *left = a, *right = b;
    return (left->first > right->first) - (left->first < right->first);
}

static int compare_seq(const void *a, const void *b)
{
    const uint64_t *seq = a;
    const struct store_range *range = b;
    return (*seq > range->last) - (*seq < range->first);
}

static void sort_and_merge(struct store_deleted *deleted)
{
    struct store_range *ranges = deleted->ranges;
    size_t kept = 0;
    qsort(ranges, deleted->count, sizeof(*ranges), compare_ranges);
    for (size_t i = 1; i < deleted->count; i++) {
        if (ranges[i].first > ranges[kept].last) {
            ranges[++kept] = ranges[i];
        } else if (ranges[i].last > ranges[kept].last) {
            ranges[kept].last = ranges[i].last;
        }
    }
    deleted->count = kept + 1;
    deleted->is_sorted = true;
}

bool store_deleted_has(struct store_deleted *deleted, uint64_t seq)
{
    if (deleted->count == 0) {
        return false;
    }
    if (!deleted->is_sorted) {
        sort_and_merge(deleted);
    }
    return bsearch(&seq, deleted->ranges, deleted->count, sizeof(*deleted->ranges), compare_seq) !=
           NULL;
}

bool store_deleted_find_rest(struct store_deleted *deleted, uint64_t first, uint64_t last,
                             struct store_range *out)
{
    size_t low = 0;
    if (deleted->count > 0 && !deleted->is_sorted) {
        sort_and_merge(deleted);
    }
    for (size_t high = deleted->count; low < high;) {
        size_t middle = low + (high - low) / 2;
        bool is_before = deleted->ranges[middle].last < first;
        low = is_before ? middle + 1 : low;
        high = is_before ? high : middle;
    }
    for (; low < deleted->count && deleted->ranges[low].first <= first; low++) {
        if (deleted->ranges[low].last >= last) {
            return false;
        }
        first = deleted->ranges[low].last + 1;
    }
    bool is_cut = low < deleted->count && deleted->ranges[low].first <= last;
    *out = (struct store_range){first, is_cut ? deleted->ranges[low].first - 1 : last};
    return first <= last;
}

void store_deleted_destroy(struct store_deleted *deleted)
{
    free(deleted->ranges);
    *deleted = (struct store_deleted){0};
}

static void skip_varints(struct store_bytes *in, uint64_t count)
{
    for (uint64_t i = 0; i < count; i++) {
        (void)store_take_varint(in);
    }
}

/* A set is a list of nodes: a base, a bitmap of the sequences from that base on, and a height. */
static void add_set(struct store_deleted *deleted, struct store_bytes *in)
{
    if (store_take_number(in, 2) != SET_MAGIC_AND_VERSION) {
        (void)store_take(in, UINT64_MAX);
    }
    uint64_t nodes = store_take_number(in, 4);
    (void)store_take(in, 4);
    for (; nodes > 0 && !in->has_failed; nodes--) {
        uint64_t base = store_take_number(in, 8);
        for (uint64_t word = 0; word < SET_NODE_WORDS; word++) {
            for (uint64_t bits = store_take_number(in, 8); bits != 0; bits &= bits - 1) {
                uint64_t seq = base + 64 * word + (uint64_t)__builtin_ctzll(bits);
                store_deleted_add(deleted, seq, seq);
            }
        }
        (void)store_take(in, 2);
    }
}

static struct store_index parse_index(struct store_deleted *deleted, struct store_bytes in)
{
    uint64_t magic = store_take_number(&in, 1), version = store_take_number(&in, 1);
    if (magic != INDEX_MAGIC || version == 0 || version > INDEX_VERSION_MOST) {
        return (struct store_index){0};
    }
    skip_varints(&in, 2); /* the counts of messages and bytes */
    uint64_t first_seq = store_take_varint(&in), listed_seq = 0;
    skip_varints(&in, 3); /* the first time, the last sequence and the last time */
    for (uint64_t subjects = store_take_varint(&in); subjects > 0 && !in.has_failed; subjects--) {
        if (store_take(&in, store_take_varint(&in)).length > 0) {
            skip_varints(&in, store_take_varint(&in) > 1 || version >= 4 ? 2 : 1);
        }
    }
    store_deleted_add(deleted, 1, first_seq > 0 ? first_seq - 1 : 0);
    for (uint64_t blocks = store_take_varint(&in); blocks > 0 && !in.has_failed; blocks--) {
        skip_varints(&in, 2); /* the block's number and size */
        uint64_t first = store_take_varint(&in);
        skip_varints(&in, 1);
        uint64_t last = store_take_varint(&in);
        skip_varints(&in, 1);
        bool has_set = store_take_varint(&in) > 0;
        skip_varints(&in, version >= 3 ? 2 : version - 1); /* the counts of TTLs and schedules */
        if (has_set) {
            add_set(deleted, &in);
        }
        store_deleted_add(deleted, listed_seq + 1, first > 0 ? first - 1 : 0);
        listed_seq = last > listed_seq ? last : listed_seq;
    }
    skip_varints(&in, 1);
    (void)store_take(&in, 8); /* the last block's number and checksum */
    return in.has_failed ? (struct store_index){0} : (struct store_index){version, first_seq};
}

struct store_index store_deleted_add_index(struct store_deleted *deleted, struct store_bytes in)
{
    /* A trial comes first, because a misread index would hide messages. */
    struct store_deleted trial = {.after_seq = UINT64_MAX};
    return parse_index(&trial, in).version == 0 ? (struct store_index){0}
                                                : parse_index(deleted, in);
}
