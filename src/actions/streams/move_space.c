/*
 * move_space.c - see move_space.h.
 *
 * Rules: the servers choose where the replicas go, so a claim counts on every server of its region.
 * See:   actions/steps/moves/step_relocate.c; tests/unit/actions/steps/moves/test_step_relocate.c
 */
#include "move_space.h"

#include <stdlib.h>

#include "farshore/base/text.h"
#include "farshore/base/thread.h"

struct move_claim {
    struct move_claim *next;
    struct move_need need;
    uint64_t release; /* its number among the releases, from 1; UINT64_MAX until then */
};

void move_space_init(struct move_space *space, int64_t now_ns)
{
    *space = (struct move_space){.begun_ns = now_ns, .arrived_ns = now_ns};
    pthread_mutex_init(&space->mutex, NULL);
}

void move_space_end(struct move_space *space)
{
    if (space == NULL) {
        return;
    }
    while (space->claims != NULL) {
        AUTO_FREE struct move_claim *claim = space->claims;
        space->claims = claim->next;
    }
    pthread_mutex_destroy(&space->mutex);
}

void move_space_note_arrival(struct move_space *space, int64_t now_ns)
{
    if (space != NULL) {
        space->arrived_ns = now_ns;
    }
}

void move_space_count_stream(struct move_space *space, int change)
{
    if (space != NULL) {
        pthread_mutex_lock(&space->mutex);
        space->streams += (size_t)change;
        pthread_mutex_unlock(&space->mutex);
    }
}

void move_space_count_waiting(struct move_space *space, int change)
{
    if (space != NULL) {
        pthread_mutex_lock(&space->mutex);
        space->waiting += (size_t)change;
        pthread_mutex_unlock(&space->mutex);
    }
}

bool move_space_may_grow(struct move_space *space)
{
    if (space == NULL) {
        return false;
    }
    LOCK_SCOPE(&space->mutex);
    return space->streams > space->waiting;
}

uint64_t move_space_mark(struct move_space *space)
{
    if (space == NULL) {
        return 0;
    }
    LOCK_SCOPE(&space->mutex);
    return space->releases;
}

/* False if the bytes do not fit. */
static bool take(int64_t *free_bytes, int64_t bytes)
{
    if (*free_bytes < 0) {
        return true;
    }
    if (bytes > *free_bytes) {
        return false;
    }
    *free_bytes -= bytes;
    return true;
}

bool move_space_claim(struct move_space *space, uint64_t mark, const struct move_need *need,
                      int64_t server_free, int64_t account_free, struct move_claim **out)
{
    bool fits = take(&server_free, need->server_bytes) && take(&account_free, need->account_bytes);
    *out = NULL;
    if (space == NULL) {
        return fits;
    }
    LOCK_SCOPE(&space->mutex);
    for (const struct move_claim *claim = space->claims; fits && claim != NULL;
         claim = claim->next) {
        const struct move_need *other = &claim->need;
        if (claim->release > mark && other->is_in_memory == need->is_in_memory) {
            fits = (!text_equal(other->region, need->region) ||
                    take(&server_free, other->server_bytes)) &&
                   (!text_equal(other->account, need->account) ||
                    take(&account_free, other->account_bytes));
        }
    }
    *out = fits ? malloc(sizeof(**out)) : NULL;
    if (*out != NULL) {
        **out = (struct move_claim){space->claims, *need, UINT64_MAX};
        space->claims = *out;
    }
    return *out != NULL;
}

void move_space_release(struct move_space *space, struct move_claim *claim)
{
    if (space != NULL && claim != NULL) {
        pthread_mutex_lock(&space->mutex);
        claim->release = ++space->releases;
        pthread_mutex_unlock(&space->mutex);
    }
}
