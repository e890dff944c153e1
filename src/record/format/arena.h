/*
 * arena.h - memory that can be put back to what it was, as a whole.
 *
 * A model at an earlier event is a copy of its memory away, and not a fold from the last snapshot:
 * whoever lives in an arena and in nothing else can be copied out and back in, pointers and all.
 */
#ifndef FARSHORE_RECORD_ARENA_H
#define FARSHORE_RECORD_ARENA_H

#include <stdbool.h>
#include <stddef.h>

#include "farshore/base/alloc.h"

struct arena {
    struct fs_alloc alloc; /* hand this to who shall live here; stays where it is */
    char *base;            /* never moves */
    size_t reserved;       /* addresses */
    size_t usable;         /* of them, from base on */
};

/* What stood in an arena. All zero: nothing was saved. */
struct arena_copy {
    char *bytes;
    size_t count, capacity;
};

/* Reserves addresses, not memory; fewer under RLIMIT_AS. False when there are none; destroying is fine then, too. */
bool arena_init(struct arena *arena, size_t reserved);
void arena_destroy(struct arena *arena);

/* Forget everything that lives there. */
void arena_reset(struct arena *arena);

size_t arena_used(const struct arena *arena);

/* Copy out over what was saved before; false without memory: then nothing is saved. */
bool arena_save(const struct arena *arena, struct arena_copy *copy);

/* Everything is as it was when it was saved. */
void arena_restore(struct arena *arena, const struct arena_copy *copy);

void arena_copy_destroy(struct arena_copy *copy);

#endif
