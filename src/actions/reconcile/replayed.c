/*
 * replayed.c - messages that a stream has once more, for its servers went through their log again.
 *
 * Facts: killed servers of 2.9.10 may store what lay in their log a second time when they return: behind
 *        the stream's end, with the times of then. A message that a leader takes has a time of its own.
 * How:   the last ones are kept by their times, which grow; who is not younger than all of them is looked up.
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

/* The i-th, the oldest first. */
static const struct seen *seen_at(const struct replayed *replayed, size_t i)
{
    size_t first = replayed->count < REPLAYED_MOST ? 0 : replayed->next;
    return &replayed->seen[(first + i) % REPLAYED_MOST];
}

/* Its own time to the nanosecond, subject, size and id. */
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
    if (!is_younger) { /* another leader's clock may be behind a little: such a one is not kept */
        return is_known(replayed, &one);
    }
    replayed->seen[replayed->next] = one;
    replayed->next = (replayed->next + 1) % REPLAYED_MOST;
    replayed->count += replayed->count < REPLAYED_MOST ? 1 : 0;
    return false;
}
