/*
 * single_removals.c - see single_removals.h.
 *
 * See:   tests/unit/actions/upkeep/test_single_removals.c
 */
#include "single_removals.h"

#include <stdlib.h>

#include "actions/steps/mirrors/repair_impl.h"
#include "farshore/base/duration.h"

constexpr size_t RING = SINGLE_REMOVALS_MOST + 1;
constexpr int64_t WINDOW_NS = NS_PER_MINUTE;
constexpr int64_t SETTLE_NS = 4 * NS_PER_S; /* two polls of the servers */
constexpr uint64_t OVERWRITES_MOST = 32;
constexpr int64_t BUDGET_NS = 60 * NS_PER_MINUTE;

static void keep_all(struct single_removals *self)
{
    for (size_t i = 0; i < RING; i++) {
        self->latest[i].seq = 0;
    }
}

void single_removals_doubt(struct single_removals *self)
{
    keep_all(self);
    self->is_doubted = true;
}

void single_removals_note(struct single_removals *self, const struct removal_log *log,
                          uint64_t first_seq, int64_t now_ns)
{
    size_t added = 0;
    for (size_t i = 0; i < log->count; i++) {
        const struct removal *row = &log->rows[i];
        bool is_new_hole = row->at_ns == now_ns && row->first > first_seq;
        for (uint64_t seq = row->first; is_new_hole && seq <= row->last && added < RING; seq++) {
            self->latest[self->next] = (struct single_removal){seq, now_ns};
            self->next = (self->next + 1) % RING;
            added++;
        }
    }
    int64_t oldest_ns = self->latest[self->next].at_ns;
    bool are_too_many = oldest_ns != 0 && now_ns - oldest_ns < WINDOW_NS;
    if (self->is_doubted || are_too_many) {
        keep_all(self);
    }
    self->is_doubted = false;
}

static bool is_due(const struct single_removal *removal, int64_t now_ns)
{
    return removal->seq != 0 && now_ns - removal->at_ns >= SETTLE_NS;
}

bool single_removals_are_due(const struct single_removals *self, int64_t now_ns)
{
    for (size_t i = 0; i < RING; i++) {
        if (is_due(&self->latest[i], now_ns)) {
            return true;
        }
    }
    return false;
}

static int compare_sequences(const void *a, const void *b)
{
    const uint64_t *left = a, *right = b;
    return (*left > *right) - (*left < *right);
}

void single_removals_select(struct single_removals *self, const struct seq_set *removed,
                            int64_t now_ns, struct seq_set *out)
{
    uint64_t seqs[RING];
    size_t count = 0;
    for (size_t i = 0; i < RING; i++) {
        struct single_removal *removal = &self->latest[i];
        if (!seq_set_has(removed, removal->seq)) {
            removal->seq = 0;
        } else if (is_due(removal, now_ns)) {
            seqs[count++] = removal->seq;
        }
    }
    qsort(seqs, count, sizeof(*seqs), compare_sequences);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || seqs[i] != seqs[i - 1]) {
            seq_set_add(out, (struct seq_range){seqs[i], seqs[i], seqs[i]});
        }
    }
}

uint64_t overwrite_budget_take(struct overwrite_budget *budget, uint64_t wanted, int64_t now_ns)
{
    if (budget->used == 0 || now_ns - budget->since_ns >= BUDGET_NS) {
        *budget = (struct overwrite_budget){.since_ns = now_ns};
    }
    uint64_t left = OVERWRITES_MOST - budget->used;
    uint64_t granted = wanted < left ? wanted : left;
    budget->used += granted;
    return granted;
}
