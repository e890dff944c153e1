/*
 * timeline.h - the strip above the key bar: an overview of a recording, or of part of it.
 */
#ifndef FARSHORE_UI_PRIVATE_TIMELINE_H
#define FARSHORE_UI_PRIVATE_TIMELINE_H

#include "screen.h"

/* The strip's height on a screen with that many rows; 0 if it does not fit. */
int timeline_rows(int rows);

/* The width of the row labels, and the number of time columns. */
struct timeline_form {
    int label_cols, columns;
};
struct timeline_form timeline_form(int cols);

/* The span of time that the columns show; see ui_replay_window(). */
struct ui_replay_window timeline_window(int columns, int zoom, int64_t position_ns,
                                        int64_t length_ns);

/* The next useful zoom level; 0 shows the whole recording. */
int timeline_next_zoom(int zoom, int64_t length_ns);

/* Draw the legend for the help page from row y. Returns the next row. */
int timeline_help(const struct area *area, int y);

void timeline_draw(const struct screen *screen, const struct area *area);

#endif
