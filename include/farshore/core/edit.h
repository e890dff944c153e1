/*
 * edit.h - change named members of a JSON object and nothing else of its text.
 *
 * A stream's configuration is sent back to the server that told it with one or two members changed.
 * Whatever else stands there, numbers of 19 digits, fields of servers not yet written, order, white
 * space and escapes, is copied byte for byte: nothing is parsed into values and printed again.
 *
 *   struct edit edits[] = {{"subjects", "[\"_FENCED.ORDERS.>\"]"}, {"mirror", NULL}};
 *   status = edit_object(raw, strlen(raw), edits, 2, &out, &err);
 *
 * Thread: any. Memory: out's alone.
 */
#ifndef FARSHORE_CORE_EDIT_H
#define FARSHORE_CORE_EDIT_H

#include <stdbool.h>
#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

struct edit {
    const char *name; /* of a member of the object itself; those of nested objects are left alone */
    const char *value; /* one JSON value as it is to stand there; NULL: no such member */
};

/*
 * Append the edited object to out.
 *
 * raw     one JSON object, white space around it allowed and kept.
 * edits   each name once. A member that is there gets its new value in its place; one that is not
 *         is added behind the last; one to be removed goes with one comma.
 * out     appended to; left as it was unless ST_OK.
 * err     may be NULL.
 *
 * Returns  ST_OK, also when nothing had to change (the text is then equal, byte for byte, and so it
 *          is when the same edits are made again); ST_INVALID for what is no JSON object, for a
 *          value that is no JSON, and for an object that names one member twice: which of the two
 *          a server would take is not known. ST_NO_MEMORY.
 */
enum fs_status edit_object(const char *raw, size_t raw_bytes, const struct edit *edits,
                           size_t edit_count, struct strbuf *out, struct err *err);

#endif
