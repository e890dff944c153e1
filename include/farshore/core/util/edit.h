/*
 * edit.h - change named members of a JSON object and nothing else of its text.
 *
 * A stream's config is sent back to the server with one or two members changed. All else is copied
 * byte for byte: 19-digit numbers, fields of future servers, order, white space and escapes.
 *
 *     struct edit edits[] = {{"subjects", "[\"_FENCED.ORDERS.>\"]"}, {"mirror", NULL}};
 *     status = edit_object(raw, strlen(raw), edits, 2, &out, &err);
 *
 * Thread: any. Memory: only that of out.
 */
#ifndef FARSHORE_CORE_EDIT_H
#define FARSHORE_CORE_EDIT_H

#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

struct edit {
    const char *name;  /* a top-level member; nested objects are not searched */
    const char *value; /* the new value as JSON; NULL removes the member */
};

/*
 * Append the edited object to out, which is unchanged on failure. Edits are idempotent.
 *
 * raw    one JSON object; surrounding white space is preserved.
 * edits  each name at most once. An existing member is changed in place, a new one is added at the
 *        end, and a removed one takes one comma with it.
 * err    may be NULL.
 *
 * Returns ST_OK, even if nothing changed; ST_NO_MEMORY; ST_INVALID if raw is not a JSON object, a
 * value is not JSON, or a member occurs twice (a server might use either).
 */
enum fs_status edit_object(const char *raw, size_t raw_bytes, const struct edit *edits,
                           size_t edit_count, struct strbuf *out, struct err *err);

/* The same for the members of a stream config's `metadata`, which is left out if it becomes empty. */
enum fs_status edit_metadata(const char *config, size_t config_bytes, const struct edit *edits,
                             size_t count, struct strbuf *out, struct err *err);

/* Apply one edit, unless it is NULL, and set the metadata's `key` to this text, or with NULL remove it. */
enum fs_status edit_with_note(const char *config, size_t config_bytes, const struct edit *edit,
                              const char *key, const char *text, struct strbuf *out,
                              struct err *err);

#endif
