/*
 * flip_changes.h - a flip's records, as its step has them, for the provider that changes them.
 */
#ifndef FARSHORE_ACTIONS_FLIP_CHANGES_H
#define FARSHORE_ACTIONS_FLIP_CHANGES_H

#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/providers/record_set.h"

struct flip_changes {
    struct record_change *rows;
    struct record_set *wanted; /* name and type of each, for provider_read() */
    size_t count;
    const char *provider; /* its configured name */
    void *blocks;         /* where texts and sets lie */
};

/*
 * Read the body of a DO_FLIP step (core/plan_flip.c), its details filled in.
 *
 * Returns  ST_OK: flip_changes_free() gives it back; ST_INVALID for what is none, also without any record or
 *          with an empty set; ST_NO_MEMORY.
 */
enum fs_status flip_changes_read(const char *body, struct flip_changes *out, struct err *err);
void flip_changes_free(struct flip_changes *changes);

#endif
