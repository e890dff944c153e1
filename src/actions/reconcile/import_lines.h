/*
 * import_lines.h - read the lines of an export as UTF-8, however a shell saved it, in bounded memory.
 */
#ifndef FARSHORE_ACTIONS_IMPORT_LINES_H
#define FARSHORE_ACTIONS_IMPORT_LINES_H

#include <stdint.h>
#include <stdio.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

struct import_lines {
    FILE *file; /* borrowed */
    struct strbuf line;
    uint64_t number; /* of that line, from the offset at which reading began */
    int64_t offset;  /* of that line in the file; reading can begin there */

    size_t unit_bytes; /* 1 in UTF-8, 2 in UTF-16 */
    char mark[2];      /* the byte order mark of UTF-16 */
    uint64_t line_ends;
    int64_t buffer_offset;
    size_t at, filled;
    unsigned char buffer[16384];
};

/* The file must be at its start. False, with errno, if it cannot seek to the line at `offset`. */
bool import_lines_begin(struct import_lines *lines, FILE *file, int64_t offset);
void import_lines_end(struct import_lines *lines); /* a zeroed one is fine */

/*
 * Read the next line that is not blank, without its line feed.
 *
 * Returns  ST_OK; ST_END; ST_IO; ST_NO_MEMORY; ST_CORRUPT, with the line's number in err, as soon as the
 *          line is too long or cannot be a JSON object.
 */
enum fs_status import_lines_next(struct import_lines *lines, struct err *err);

#endif
