/*
 * outbox.c - one webhook's queue.
 *
 * The newest notice about each incident is never dropped. However long a webhook was away, it therefore
 * ends up with the present state, and no incident stays open.
 */
#include "farshore/webhooks/outbox.h"

#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"

/* Two keys for each region, the observer's contact and the runs; and the notice in flight. */
static_assert(OUTBOX_CAPACITY > 2 * (CONFIG_MAX_REGIONS + 2) + 1,
              "a full queue has an outdated notice");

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

void outbox_add(struct outbox *outbox, const struct notice *notice, int64_t mono_ns)
{
    if (outbox->status.queued == OUTBOX_CAPACITY) {
        size_t index = 1;
        while (index < OUTBOX_CAPACITY && !is_outdated(outbox, index)) {
            index++;
        }
        FS_ASSERT(index < OUTBOX_CAPACITY);
        remove_at(outbox, index);
        outbox->status.dropped++;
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
