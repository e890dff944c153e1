/*
 * name_fit.h - shorten a name so that it still differs from the names beside it.
 *
 * Long names usually share most of their words, so cutting their ends makes them look alike. A fitted
 * name keeps its last word and those in which it differs from the others, then its first word, and fills
 * the width exactly: "customer-id…events-de-1".
 */
#ifndef FARSHORE_CORE_NAME_FIT_H
#define FARSHORE_CORE_NAME_FIT_H

#include <stddef.h>

#define NAME_FIT_BYTES 512 /* of a result; a longer name loses its end first */

/*
 * The names that a reader must tell apart: `count` pointers, each `stride` bytes after the one before, so
 * that they can be members of an array's rows. NULL pointers and repeated names are allowed.
 */
struct name_set {
    const char *const *first;
    size_t count, stride;
};

/* The set of one member of all rows: NAME_SET(rows, count, stream). */
#define NAME_SET(rows, row_count, member)                                                          \
    ((struct name_set){(row_count) > 0 ? (const char *const *)&(rows)[0].member : NULL,            \
                       (row_count), sizeof((rows)[0])})

static inline const char *name_set_at(const struct name_set *set, size_t index)
{
    return *(const char *const *)(const void *)((const char *)set->first + index * set->stride);
}

/*
 * Write the name in at most `chars` characters, with the one-character text `more` for each part that is
 * left out. `others` may be NULL. Only a name that is too long costs a pass over them. Returns out.
 */
const char *name_fit(const char *name, const struct name_set *others, int chars, const char *more,
                     char out[NAME_FIT_BYTES]);

#endif
