/*
 * replayed.c - detect messages that a stream stored twice because its servers replayed their log.
 *
 * Facts: a killed 2.9.10 server may store its log entries again when it restarts, at the end of the
 *        stream and with their original timestamps. A new message always gets a new timestamp.
 * How:   a ring holds the latest messages in time order. A message that is not younger than all of
 *        them is looked up there.
 * See:   copying.c; tests/unit/actions/reconcile/test_replayed.c
 */
#include "replayed.h"

#include <stdint.h>
#include <stdlib.h>

#include "copy_message.h"
#include "farshore/base/hash.h"

struct seen {
    int64_t at_ns;
    uint64_t hash;
};

struct replayed {
    struct seen seen[REPLAYED_MOST]; /* a ring, by time */
    size_t count, next;
};

struct replayed *replayed_new(void)
{
    return calloc(1, sizeof(struct replayed));
}

void replayed_free(struct replayed *replayed)
{
    free(replayed);
}

/* The i-th entry, oldest first. */
static const struct seen *seen_at(const struct replayed *replayed, size_t i)
{
    size_t first = replayed->count < REPLAYED_MOST ? 0 : replayed->next;
    return &replayed->seen[(first + i) % REPLAYED_MOST];
}

/* True if an entry has the same timestamp, subject, size and id. */
static bool is_known(const struct replayed *replayed, const struct seen *one)
{
    size_t low = 0, high = replayed->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        bool is_before = seen_at(replayed, middle)->at_ns < one->at_ns;
        low = is_before ? middle + 1 : low;
        high = is_before ? high : middle;
    }
    for (; low < replayed->count && seen_at(replayed, low)->at_ns == one->at_ns; low++) {
        if (seen_at(replayed, low)->hash == one->hash) {
            return true;
        }
    }
    return false;
}

bool replayed_take(struct replayed *replayed, const struct stream_message *message)
{
    const char *id = stream_message_header(message, COPY_ID);
    uint64_t hash = hash_u64(hash_text(HASH_SEED, message->subject), copy_size(message));
    const struct seen one = {message->at_ns, hash_finish(hash_text(hash, id != NULL ? id : ""))};
    bool is_younger =
        replayed->count == 0 || one.at_ns > seen_at(replayed, replayed->count - 1)->at_ns;
    /* a replay, or a new leader with a slow clock; neither is added to the ring */
    if (!is_younger) {
        return is_known(replayed, &one);
    }
    replayed->seen[replayed->next] = one;
    replayed->next = (replayed->next + 1) % REPLAYED_MOST;
    replayed->count += replayed->count < REPLAYED_MOST ? 1 : 0;
    return false;
}
