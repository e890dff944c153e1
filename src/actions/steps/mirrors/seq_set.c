/*
 * seq_set.c - the sequences that a stream holds, as ranges.
 *
 * See: repair_impl.h; tests/unit/actions/steps/mirrors/test_seq_set.c
 */
#include <stdlib.h>

#include "repair_impl.h"

void seq_set_add(struct seq_set *set, struct seq_range range)
{
    struct seq_range *last = set->count > 0 ? &set->ranges[set->count - 1] : NULL;
    set->total += range.last - range.first + 1;
    if (set->count > 0 && last->last + 1 == range.first &&
        last->origin_first + (range.first - last->first) == range.origin_first) {
        last->last = range.last;
        return;
    }
    if (set->count == set->capacity) {
        size_t capacity = 2 * set->capacity + 16;
        struct seq_range *ranges = realloc(set->ranges, capacity * sizeof(*ranges));
        if (ranges == NULL) {
            set->has_failed = true;
            return;
        }
        set->ranges = ranges;
        set->capacity = capacity;
    }
    set->ranges[set->count++] = range;
}

/* The first range that ends at or after seq; NULL if there is none. */
static const struct seq_range *find_range(const struct seq_set *set, uint64_t seq)
{
    size_t low = 0, high = set->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        bool is_before = set->ranges[middle].last < seq;
        low = is_before ? middle + 1 : low;
        high = is_before ? high : middle;
    }
    return low < set->count ? &set->ranges[low] : NULL;
}

bool seq_set_has(const struct seq_set *set, uint64_t seq)
{
    const struct seq_range *range = find_range(set, seq);
    return range != NULL && range->first <= seq;
}

void seq_set_select(const struct seq_set *set, const struct seq_set *other, bool is_shared,
                    uint64_t last, struct seq_set *out)
{
    out->has_failed = out->has_failed || set->has_failed || other->has_failed;
    for (size_t i = 0; i < set->count; i++) {
        uint64_t end = set->ranges[i].last < last ? set->ranges[i].last : last;
        for (uint64_t seq = set->ranges[i].first; seq <= end;) {
            const struct seq_range *next = find_range(other, seq);
            bool is_inside = next != NULL && next->first <= seq;
            uint64_t until = next == NULL ? end : is_inside ? next->last : next->first - 1;
            until = until < end ? until : end;
            if (is_inside == is_shared) {
                seq_set_add(out, (struct seq_range){seq, until, seq});
            }
            seq = until + 1;
        }
    }
}

bool seq_set_read(struct json_span info, struct seq_set *out)
{
    struct copy_state state;
    if (!copy_state_read(info, &state)) {
        return false;
    }
    uint64_t next = state.first_seq;
    struct json_list deleted = json_list(info, "state.deleted");
    while (state.msgs > 0 && json_list_next(&deleted)) {
        uint64_t seq = json_u64(deleted.item, "");
        if (seq < next || seq > state.last_seq) {
            continue; /* servers may list a sequence twice, or one outside the stream */
        }
        if (seq > next) {
            seq_set_add(out, (struct seq_range){next, seq - 1, next});
        }
        next = seq + 1;
    }
    if (state.msgs > 0 && next <= state.last_seq) {
        seq_set_add(out, (struct seq_range){next, state.last_seq, next});
    }
    return !out->has_failed && out->total == state.msgs;
}

void seq_set_end(struct seq_set *set)
{
    free(set->ranges);
    *set = (struct seq_set){0};
}
