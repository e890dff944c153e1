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

    uint64_t line_ends;
    int64_t buffer_offset;
    size_t at, filled;
    unsigned char buffer[16384];
};

/* The file's position must be `offset`. */
void import_lines_begin(struct import_lines *lines, FILE *file, int64_t offset);
void import_lines_end(struct import_lines *lines); /* a zeroed one is fine */

/*
 * Read the next line that is not blank, without its line feed.
 *
 * Returns  ST_OK; ST_END; ST_IO; ST_NO_MEMORY; ST_CORRUPT, with the line's number in err, as soon as the
 *          line is too long or cannot be a JSON object.
 */
enum fs_status import_lines_next(struct import_lines *lines, struct err *err);

#endif
