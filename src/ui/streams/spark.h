/*
 * spark.h - a minute of samples as bars on a scale that starts at 0: in one row, or as a chart.
 */
#ifndef FARSHORE_UI_PRIVATE_SPARK_H
#define FARSHORE_UI_PRIVATE_SPARK_H

#include "farshore/core/view_streams.h"

#include "ui/widgets/draw.h"

/* The highest sample; -1 none. */
int64_t spark_peak(const struct minute *minute);

/* The top of a scale that holds peak: the next of 10, 20, 50, 100 and so on. */
int64_t spark_scale(int64_t peak);

/*
 * The top of a scale for a mirror's lag. It holds at least 100 messages and two seconds of writes, so
 * that the few messages that are always in flight stay near the bottom.
 */
int64_t spark_lag_scale(const struct minute *lag, const struct value *rate_per_s);

/* The top of a scale as text: "500", "2k", "10M". out holds VALUE_TEXT_BYTES. */
void spark_scale_text(char *out, int64_t top);

/* VIEW_HISTORY cells. Only 0 is the lowest glyph, and a missing sample is GLYPH_SPARK_NONE. */
void line_spark(struct line *line, enum theme_role role, const struct minute *minute, int64_t top);

/* Fill the area with bars, the scale on their left and the time below. It needs 3 rows. */
void spark_chart(const struct area *area, enum theme_role role, const struct minute *minute,
                 int64_t top);

#endif
