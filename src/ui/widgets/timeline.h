/*
 * timeline.h - the strip above the key bar: the chart of a recording, or of part of it.
 */
#ifndef FARSHORE_UI_PRIVATE_TIMELINE_H
#define FARSHORE_UI_PRIVATE_TIMELINE_H

#include "farshore/core/advice/chart.h"

#include "screen.h"

/* The strip's height; 0 when live, or if it does not fit. */
int timeline_rows(const struct screen *screen);

/* The part of a recording that a zoom level shows, counted from its first event. */
struct timeline_window {
    int64_t from_ns, to_ns;
};
struct timeline_window timeline_window(int zoom, int64_t position_ns, int64_t length_ns);

/* The next useful zoom level; 0 shows the whole recording. */
int timeline_next_zoom(int zoom, int64_t length_ns);

/* The chapters that the timeline numbers. Returns how many. */
size_t timeline_chapters(const struct ui_replay *replay, int zoom,
                         struct chart_chapter out[CHART_CHAPTERS]);

/* Draw the legend for the help page from row y. Returns the next row. */
int timeline_help(const struct area *area, int y);

void timeline_draw(const struct screen *screen, const struct area *area);

#endif
