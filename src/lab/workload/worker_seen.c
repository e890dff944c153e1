/*
 * worker_seen.c - a bounded memory of message ids; see the header for its form.
 */
#include "worker_seen.h"

#include <string.h>

#include "farshore/base/hash.h"

#define SLOTS ((size_t)2 * WORKER_SEEN_GENERATION)

/* The slot that holds hash, or the empty slot where it belongs. */
static size_t find_slot(const uint64_t *table, uint64_t hash)
{
    size_t slot = (size_t)hash % SLOTS;
    while (table[slot] != 0 && table[slot] != hash) {
        slot = (slot + 1) % SLOTS;
    }
    return slot;
}

bool worker_seen_before(struct worker_seen *seen, const char *id)
{
    uint64_t hash = hash_finish(hash_text(HASH_SEED, id));
    hash = hash == 0 ? 1 : hash;
    uint64_t *younger = seen->tables[seen->younger];
    const uint64_t *older = seen->tables[1 - seen->younger];
    size_t slot = find_slot(younger, hash);
    if (younger[slot] == hash || older[find_slot(older, hash)] == hash) {
        return true;
    }
    if (seen->used == WORKER_SEEN_GENERATION) {
        seen->younger = 1 - seen->younger;
        seen->used = 0;
        younger = seen->tables[seen->younger];
        memset(younger, 0, sizeof seen->tables[0]);
        slot = find_slot(younger, hash);
    }
    younger[slot] = hash;
    seen->used++;
    return false;
}
