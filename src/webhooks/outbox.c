/*
 * outbox.c - one webhook's queue.
 *
 * A webhook that was away should end up with the present state, so outdated notices are dropped first. But
 * problems are about streams and clients, of which there can be any number, so their newest may have to go too.
 */
#include "farshore/webhooks/outbox.h"

#include <string.h>

#include "farshore/base/text.h"

static bool is_same_incident(const struct outbox *outbox, const struct notice *a,
                             const struct notice *b)
{
    if (outbox->has_warning_keys &&
        (a->severity == NOTICE_CRITICAL) != (b->severity == NOTICE_CRITICAL)) {
        return false;
    }
    return a->kind == b->kind && (a->kind == NOTICE_RUN || text_equal(a->subject, b->subject));
}

static bool is_outdated(const struct outbox *outbox, size_t index)
{
    for (size_t i = index + 1; i < outbox->status.queued; i++) {
        if (is_same_incident(outbox, &outbox->entries[index].notice, &outbox->entries[i].notice)) {
            return true;
        }
    }
    return false;
}

static void remove_at(struct outbox *outbox, size_t index)
{
    outbox->status.queued--;
    memmove(outbox->entries + index, outbox->entries + index + 1,
            (outbox->status.queued - index) * sizeof(outbox->entries[0]));
}

/* Of two notices that are both the newest of their incidents, the one with the lower rank is dropped. */
static int rank_of(const struct notice *notice)
{
    constexpr int RANKS = NOTICE_CRITICAL + 2;
    int rank = notice->is_resolved ? 0 : 1 + (int)notice->severity;
    return notice->kind == NOTICE_PROBLEM ? rank : RANKS + rank;
}

/* The index of the notice that a full queue drops; OUTBOX_CAPACITY for the new one. */
static size_t choose_dropped(const struct outbox *outbox, const struct notice *added)
{
    size_t lowest = 1;
    for (size_t i = 1; i < OUTBOX_CAPACITY; i++) {
        const struct notice *notice = &outbox->entries[i].notice;
        if (is_outdated(outbox, i) || is_same_incident(outbox, notice, added)) {
            return i;
        }
        if (rank_of(notice) < rank_of(&outbox->entries[lowest].notice)) {
            lowest = i;
        }
    }
    return rank_of(added) < rank_of(&outbox->entries[lowest].notice) ? OUTBOX_CAPACITY : lowest;
}

void outbox_add(struct outbox *outbox, const struct notice *notice, int64_t mono_ns)
{
    if (outbox->status.queued == OUTBOX_CAPACITY) {
        size_t index = choose_dropped(outbox, notice);
        outbox->status.dropped++;
        if (index == OUTBOX_CAPACITY) {
            return;
        }
        remove_at(outbox, index);
    }
    outbox->entries[outbox->status.queued++] = (struct outbox_entry){*notice, mono_ns};
}

bool outbox_keeps_failing(const struct outbox_status *status, int64_t mono_ns)
{
    return status->has_result && status->last.outcome != POST_DELIVERED &&
           mono_ns - status->failing_mono_ns >= OUTBOX_FAILING_NS;
}

void outbox_record(struct outbox *outbox, const struct post_result *result, int64_t mono_ns,
                   uint64_t random)
{
    struct outbox_status *status = &outbox->status;
    if (!status->has_result || status->last.outcome == POST_DELIVERED) {
        status->failing_mono_ns = mono_ns;
    }
    status->has_result = true;
    status->last = *result;
    status->failures += result->outcome != POST_DELIVERED ? 1 : 0;
    if (result->outcome != POST_FAILED) {
        *(result->outcome == POST_DELIVERED ? &status->delivered : &status->rejected) += 1;
        outbox->backoff_ns = 0;
        outbox->due_mono_ns = 0;
        remove_at(outbox, 0);
        return;
    }
    for (size_t i = 0;
         i < status->queued && mono_ns - outbox->entries[i].queued_mono_ns >= OUTBOX_EXPIRY_NS;) {
        if (is_outdated(outbox, i)) {
            remove_at(outbox, i);
            status->dropped++;
        } else {
            i++;
        }
    }
    int64_t backoff_ns = outbox->backoff_ns == 0 ? OUTBOX_FIRST_BACKOFF_NS : 2 * outbox->backoff_ns;
    outbox->backoff_ns =
        backoff_ns < OUTBOX_LONGEST_BACKOFF_NS ? backoff_ns : OUTBOX_LONGEST_BACKOFF_NS;
    int64_t wait_ns = outbox->backoff_ns - (int64_t)(random % (uint64_t)(outbox->backoff_ns / 4));
    outbox->due_mono_ns =
        mono_ns + (result->retry_after_ns > wait_ns ? result->retry_after_ns : wait_ns);
}
