/*
 * span.h - where the parts of a file begin and end, without decoding them.
 */
#ifndef FARSHORE_RECORD_SPAN_H
#define FARSHORE_RECORD_SPAN_H

#include <stdint.h>

#include "entry.h"

enum span_kind {
    SPAN_FRAME, /* a zstd frame, whole */
    SPAN_OPEN,  /* a truncated zstd frame; end is that of its last whole block */
    SPAN_SKIP,  /* a skippable frame, whole */
    SPAN_TORN,  /* a truncated skippable frame or frame header */
    SPAN_BAD,   /* neither */
};

struct span {
    enum span_kind kind;
    int64_t begin, end;
};

/* A file with a work budget, so that a hostile file cannot cause an endless search. */
struct span_file {
    int fd;
    int64_t steps; /* left */
};

#define SPAN_STEPS 4000000

/* What begins at offset in a file of size bytes. */
struct span span_at(struct span_file *file, int64_t offset, int64_t size);

/* The next place from offset on, before size, where a frame may begin; size when there is none. */
int64_t span_search(struct span_file *file, int64_t offset, int64_t size);

/*
 * The entry whose skippable frame ends at end; false when none does.
 *
 * text   ENTRY_MOST_BYTES; what out borrows from.
 * begin  of the skippable frame.
 */
bool span_entry(int fd, int64_t end, char *text, struct entry *out, int64_t *begin);

/* The end of the last entry that ends at or before end and not before least; -1 none. */
int64_t span_search_entry(struct span_file *file, int64_t least, int64_t end, char *text);

#endif
