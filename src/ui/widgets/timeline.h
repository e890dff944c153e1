/*
 * timeline.h - the strip over the key bar: a whole recording, or a part of it, at one look.
 */
#ifndef FARSHORE_UI_PRIVATE_TIMELINE_H
#define FARSHORE_UI_PRIVATE_TIMELINE_H

#include "screen.h"

/* Rows that the strip takes of a screen so high; 0: no room. */
int timeline_rows(int rows);

/* The columns of a screen so wide, where they begin, and the room for the legend behind them. */
struct timeline_form {
    int label_cols, columns;
};
struct timeline_form timeline_form(int cols);

/* The span of time that the columns show; see ui_replay_window(). */
struct ui_replay_window timeline_window(int columns, int zoom, int64_t position_ns,
                                        int64_t length_ns);

/* How much the next level of zoom shows; 0: all of it. */
int timeline_next_zoom(int zoom, int64_t length_ns);

/* What its letters mean, as lines of the help from row y on; returns the row after them. */
int timeline_help(const struct area *area, int y);

void timeline_draw(const struct screen *screen, const struct area *area);

#endif
