/*
 * chart_draw.h - draws a chart (farshore/core/advice/chart.h) into an area.
 */
#ifndef FARSHORE_UI_PRIVATE_CHART_DRAW_H
#define FARSHORE_UI_PRIVATE_CHART_DRAW_H

#include "farshore/core/advice/chart.h"
#include "farshore/ui/chart_text.h"

#include "draw.h"

/* The rows of a chart, from the top. The time axis always has one, above the legend. */
struct chart_shape {
    int lanes;            /* the last one shows the worst of all regions that are left */
    int curve_rows;       /* for each of the two curves */
    bool has_chapter_row; /* otherwise the chapters' numbers are on the axis */
    int legend_rows;
};

int chart_shape_rows(const struct chart_shape *shape);

struct chart_drawing {
    const struct chart *chart;
    struct chart_range range;
    struct chart_shape shape;
    bool has_cursor;
    int64_t cursor_ns;
    const char *end_label; /* in place of the last time of day; may be NULL */
};

/* Returns the time that was compressed. */
int64_t chart_draw(const struct chart_drawing *drawing, const struct area *area);

/* One line that explains the glyphs. */
void chart_draw_key(struct line *line);

#endif
