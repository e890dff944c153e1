/*
 * journal_pieces.h - put a journal together from the pieces of its copy.
 *
 * A piece may have been sent twice, and a process that had lost its lock may have sent lines after
 * another one took over. The hash chain decides which lines count.
 *
 * Thread  any.
 * Source  docs/develop/stored-formats.md "The copy"
 */
#ifndef FARSHORE_ACTIONS_JOURNAL_PIECES_H
#define FARSHORE_ACTIONS_JOURNAL_PIECES_H

#include <stddef.h>

#include "farshore/base/strbuf.h"

struct journal_pieces {
    struct strbuf text; /* the whole lines so far; has_failed: memory ran out */
    struct strbuf rest; /* the start of a line that continues in the next piece */
    size_t *ends;       /* end offset of each line in text */
    size_t count, capacity;
};

void journal_pieces_begin(struct journal_pieces *pieces);
void journal_pieces_add(struct journal_pieces *pieces, const char *piece, size_t length);
void journal_pieces_end(struct journal_pieces *pieces);

#endif
