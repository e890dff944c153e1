/*
 * marks.h - the streams that the operator has marked, which a verb's form then covers.
 *
 * A mark belongs to a stream's name and not to a row, so all lists share the marks, and a filter
 * does not change them.
 */
#ifndef FARSHORE_UI_PRIVATE_MARKS_H
#define FARSHORE_UI_PRIVATE_MARKS_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/alloc.h"
#include "farshore/base/strbuf.h"
#include "farshore/ui/action.h"

struct marked_stream {
    uint64_t key; /* a hash of the account and the name */
    char *ref;    /* "ACCOUNT/STREAM" with a list's escapes; NULL if loaded from a recording */
};

struct stream_marks {
    const struct fs_alloc *alloc;
    size_t count;
    size_t ref_bytes;                               /* of all refs, each with its NUL */
    struct marked_stream rows[ACTION_STREAMS_MOST]; /* ordered by key */
};

void marks_init(struct stream_marks *marks, const struct fs_alloc *alloc);

/* Remove every mark. This also frees all memory. */
void marks_clear(struct stream_marks *marks);

/* False if marks or stream is NULL. */
bool marks_has(const struct stream_marks *marks, const char *account, const char *stream);

/* False if the stream is not marked afterwards: a form takes no more streams, or out of memory. */
bool marks_set(struct stream_marks *marks, const char *account, const char *stream);
void marks_remove(struct stream_marks *marks, const char *account, const char *stream);

/* A recording has only the keys, which suffice for drawing. False if there is no space. */
bool marks_set_key(struct stream_marks *marks, uint64_t key);

/* Append the streams in alphabetical order, as the list of stream_ref.h. False if one has no name. */
bool marks_put(const struct stream_marks *marks, struct strbuf *out);

#endif
