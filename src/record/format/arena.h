/*
 * arena.h - an allocator whose whole content can be saved and restored.
 *
 * The base address is fixed, so an object that is entirely in the arena can be restored with its
 * pointers. This is faster than replaying a model from the last snapshot.
 */
#ifndef FARSHORE_RECORD_ARENA_H
#define FARSHORE_RECORD_ARENA_H

#include <stddef.h>

#include "farshore/base/alloc.h"

struct arena {
    struct fs_alloc alloc; /* allocates in the arena; the struct must not move */
    char *base;            /* never moves */
    size_t reserved;       /* bytes of address space */
    size_t usable;         /* accessible bytes, from base */
};

/* A saved arena. All zero: nothing was saved. */
struct arena_copy {
    char *bytes;
    size_t count, capacity;
};

/* Reserve address space (less under RLIMIT_AS). arena_destroy() is safe even after a failure. */
bool arena_init(struct arena *arena, size_t reserved);
void arena_destroy(struct arena *arena);

/* Free all blocks. */
void arena_reset(struct arena *arena);

size_t arena_used(const struct arena *arena);

/* Copy out over what was saved before; false without memory: then nothing is saved. */
bool arena_save(const struct arena *arena, struct arena_copy *copy);

/* Everything is as it was when it was saved. */
void arena_restore(struct arena *arena, const struct arena_copy *copy);

void arena_copy_destroy(struct arena_copy *copy);

#endif
