/*
 * chart_text.h - a chart as lines of plain ASCII, drawn by the code that draws the replay's timeline.
 */
#ifndef FARSHORE_UI_CHART_TEXT_H
#define FARSHORE_UI_CHART_TEXT_H

#include <stdint.h>

#include "farshore/base/strbuf.h"

#define CHART_TEXT_COLS 100

struct chart;

/* Times of the chart's monotonic clock. */
struct chart_range {
    int64_t from_ns, to_ns;
    int64_t keep_ns;    /* long idle periods after this are compressed */
    int64_t from_at_ns; /* from_ns in UTC */
};

/* Append at most 13 lines of at most CHART_TEXT_COLS columns. False when out of memory. */
bool chart_text(const struct chart *chart, const struct chart_range *range, struct strbuf *out);

#endif
