/*
 * flip_changes.h - the DNS record changes of a flip step, parsed for its provider.
 */
#ifndef FARSHORE_ACTIONS_FLIP_CHANGES_H
#define FARSHORE_ACTIONS_FLIP_CHANGES_H

#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/core/plan/plan_step.h"
#include "farshore/providers/record_set.h"

struct flip_changes {
    struct record_change *rows;
    struct record_set *wanted; /* name and type of each, for provider_read() */
    size_t count;
    const char *provider; /* its configured name */
    void *blocks;         /* owns the strings */
};

/*
 * Parse the rendered body of a DO_FLIP step (core/plan/dns/plan_flip.c).
 *
 * Returns  ST_OK: free it with flip_changes_free(); ST_INVALID if it is malformed, has no record,
 *          or has an empty set; ST_NO_MEMORY.
 */
enum fs_status flip_changes_read(const char *body, struct flip_changes *out, struct err *err);
void flip_changes_free(struct flip_changes *changes);

/* As flip_changes_read(), after rendering the step's body with its planned values. */
enum fs_status flip_changes_of_step(const struct plan_step *step, struct flip_changes *out,
                                    struct err *err);

/* Append the first `count` changes as a stored history (flip_history.h). */
void flip_changes_print(const struct flip_changes *changes, size_t count, const char *run,
                        int64_t at_ns, struct strbuf *out);

/* ---- parts of the parser, for flip_history.c; blocks as in journal_text() ---- */

/* Read a record's names, values and TTLs into a zeroed out. Always call flip_change_free(). */
bool flip_change_read(struct json_span record, struct record_change *out, void **blocks);
void flip_change_free(struct record_change *change);

/* Copy a JSON string (cleaned) or object (verbatim). NULL for other types or without memory. */
const char *flip_keep_text(struct json_span value, void **blocks);
const char *flip_keep_detail(struct json_span value, void **blocks);

#endif
