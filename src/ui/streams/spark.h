/*
 * spark.h - a trend as bars on a scale that starts at 0: in one row, or as a chart.
 */
#ifndef FARSHORE_UI_PRIVATE_SPARK_H
#define FARSHORE_UI_PRIVATE_SPARK_H

#include "farshore/core/views/view_stream_state.h"

#include "ui/view/state.h"
#include "ui/widgets/draw.h"

/* The history of a stream, or of VIEW_NO_STREAM for all, over the span that the operator chose. */
void spark_read(const struct model *model, const struct ui_state *state, size_t stream,
                struct trend_view *out);

/* The highest sample; -1 none. */
int64_t spark_peak(const struct trend *trend);

/* The top of a scale that holds peak: the next of 10, 20, 50, 100 and so on. */
int64_t spark_scale(int64_t peak);

/*
 * The top of a scale for a mirror's lag. It holds at least 100 messages and two seconds of writes, so
 * that the few messages that are always in flight stay near the bottom.
 */
int64_t spark_lag_scale(const struct trend_view *view);

/* The top of a scale as text: "500", "2k", "10M". out holds VALUE_TEXT_BYTES. */
void spark_scale_text(char *out, int64_t top);

/*
 * Fill cols cells, each with the highest of its samples. Only 0 is the lowest glyph, and a missing sample is
 * GLYPH_SPARK_NONE. A trend that has ended is shown as last known.
 */
void line_spark(struct line *line, enum theme_role role, int cols, const struct trend *trend,
                const struct trend_view *view, int64_t top);

/* Fill the area with bars, the scale on their left and the time below. It needs 3 rows. */
void spark_chart(const struct area *area, const struct trend *trend, const struct trend_view *view,
                 int64_t top);

#endif
