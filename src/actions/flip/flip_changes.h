/*
 * flip_changes.h - a flip's records, as its step has them, for the provider that changes them.
 */
#ifndef FARSHORE_ACTIONS_FLIP_CHANGES_H
#define FARSHORE_ACTIONS_FLIP_CHANGES_H

#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/core/plan_step.h"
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

/* The same of a step, with the values that its plan gave it. */
enum fs_status flip_changes_of_step(const struct plan_step *step, struct flip_changes *out,
                                    struct err *err);

/* Append the first `count` changes as a stored history (flip_history.h). */
void flip_changes_print(const struct flip_changes *changes, size_t count, const char *run,
                        int64_t at_ns, struct strbuf *out);

/* ---- parts of the parser, for flip_history.c; blocks as in journal_text() ---- */

/* Names, values and TTLs of one record. out is zeroed before, and needs flip_change_free() in any case. */
bool flip_change_read(struct json_span record, struct record_change *out, void **blocks);
void flip_change_free(struct record_change *change);

/* A string, cleaned; an object, as it is. NULL: it is something else, or there is no memory. */
const char *flip_keep_text(struct json_span value, void **blocks);
const char *flip_keep_detail(struct json_span value, void **blocks);

#endif
