/*
 * stream_table.h - the columns and cells of the table of streams.
 */
#ifndef FARSHORE_UI_PRIVATE_STREAM_TABLE_H
#define FARSHORE_UI_PRIVATE_STREAM_TABLE_H

#include "ui/widgets/screen.h"

#define STREAM_TABLE_ROWS 512 /* that are drawn at once */

/* Draw the rows at these positions of screen->mirrors from the top. Returns the next row of the area. */
int stream_table_draw(const struct screen *screen, const struct area *area, bool has_heads,
                      const size_t *shown, size_t count);

bool stream_table_is_marked(const struct screen *screen, const struct mirror_row *row);

#endif
