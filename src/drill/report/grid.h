/*
 * grid.h - a Markdown table whose columns are aligned, so that it is readable in a terminal too.
 */
#ifndef FARSHORE_DRILL_GRID_H
#define FARSHORE_DRILL_GRID_H

#include "farshore/drill/report.h"

struct grid {
    const char *alignment;
    struct strbuf cells; /* escaped, and each ended by a line feed */
    size_t widths[DRILL_COLUMNS];
    size_t cell_count;
};

/* alignment has an 'l' or an 'r' for each column. */
void grid_begin(struct grid *grid, const char *alignment);

/* Add cells of clean text, row by row. The first row is the header. NULL ends the list. */
void grid_add(struct grid *grid, const char *text);
void grid_add_all(struct grid *grid, const char *const *texts);

/* Append an empty line and the table, and free the grid. */
void grid_end(struct grid *grid, struct strbuf *out);

#endif
