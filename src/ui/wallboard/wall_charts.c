/*
 * wall_charts.c - the wallboard's charts of the writes and of the mirrors' lag.
 *
 * Rules: a chart ends now, so an outage is a gap that grows. A wall has no key for the span, so it
 *        is the shortest that holds the incident, and a minute while there is no more history.
 * See:   the screens in tests/golden/ui
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"

#include "ui/streams/spark.h"
#include "wall.h"

#define CHART_COLS 38   /* of the narrowest chart with axes */
#define CHART_ROWS 4    /* of the lowest, with its title */
#define HISTORY_STEPS 6 /* of ten minutes, from which that span is worth showing */
#define KEPT_STEPS 5    /* with fewer left, a chart stays where its data ended */

static void shift(struct trend *trend, int steps)
{
    for (int i = 0; i < TREND_STEPS; i++) {
        trend->steps[i] = i + steps < TREND_STEPS ? trend->steps[i + steps] : -1;
    }
}

/* False if the data ended too long ago for this span. */
static bool read_span(const struct model *model, enum trend_span span, struct trend_view *out)
{
    view_trend(model, VIEW_NO_STREAM, span, out);
    int64_t silence_ns = out->ended_at_ns != 0 ? model_at_ns(model) - out->ended_at_ns : 0;
    int64_t steps = silence_ns > 0 ? silence_ns / (out->span_ns / TREND_STEPS) : 0;

    if (steps > TREND_STEPS - KEPT_STEPS) {
        return false;
    }
    shift(&out->writes, (int)steps);
    shift(&out->lag, (int)steps);
    out->ended_at_ns = 0;
    return true;
}

static void read_trend(const struct wall *wall, struct trend_view *out)
{
    const struct model *model = wall->screen->model;
    const struct incident_view *incident = &wall->facts.top.incident;
    bool has_history = incident->region != NULL && incident->elapsed_ns > NS_PER_MINUTE;

    if (!read_span(model, TREND_TEN_MINUTES, out) ||
        (incident->region != NULL && incident->elapsed_ns > out->span_ns)) {
        (void)read_span(model, TREND_HOUR, out);
        return;
    }
    for (int i = 0; i < TREND_STEPS - HISTORY_STEPS; i++) {
        has_history = has_history || out->writes.steps[i] >= 0 || out->lag.steps[i] >= 0;
    }
    if (!has_history && !read_span(model, TREND_MINUTE, out)) {
        (void)read_span(model, TREND_TEN_MINUTES, out);
    }
}

struct chart {
    const char *title;
    const char *per; /* what follows "messages": "/s" or "" */
    const struct trend *trend;
    int64_t now; /* -1 unknown */
    int64_t top;
    const char *remark; /* instead of `now`; NULL none */
};

static void draw_chart(const struct area *area, const struct chart *chart,
                       const struct trend_view *view)
{
    struct area bars = area_part(area, 0, 1, area->cols, area->rows - 1);
    struct line line = line_begin(area, 0);
    struct wall_text caption = {0};
    char text[NUMBER_TEXT_BYTES];
    bool has_axes = area->rows >= CHART_ROWS && area->cols >= CHART_COLS;

    wall_text_add(&caption, ROLE_TITLE, 1, "%s", chart->title);
    if (chart->remark != NULL) {
        wall_text_add(&caption, ROLE_TEXT, 2, "%s", chart->remark);
    } else if (chart->now < 0) {
        wall_text_add(&caption, ROLE_UNKNOWN, 2, "unknown now");
    } else {
        (void)number_print_grouped(text, chart->now);
        wall_text_add(&caption, ROLE_TEXT, 2, "%s message%s%s", text, chart->now == 1 ? "" : "s",
                      chart->per);
        wall_text_brief(&caption, "%s", text);
    }
    if (!has_axes && area->rows > 1) {
        (void)duration_print_exact(text, view->span_ns);
        wall_text_add(&caption, ROLE_DIM, 3, "last %s", text);
    }
    wall_text_put(&line, &caption, false);
    if (has_axes) {
        spark_chart(&bars, chart->trend, view, chart->top);
    } else {
        line = line_begin(&bars, 0);
        line_spark(&line, ROLE_SPARK, bars.cols - 1, chart->trend, view, chart->top);
    }
}

void wall_draw_charts(const struct wall *wall)
{
    struct area area = wall_area(wall, BAND_CHARTS);
    /* A cell is twice as high as wide, so this keeps each chart at least twice as wide as high. */
    bool is_stacked =
        area.rows >= 2 * CHART_ROWS && (area.cols < 2 * CHART_COLS || area.cols < 8 * area.rows);
    int cols = is_stacked ? area.cols : area.cols / 2;
    int rows = is_stacked ? area.rows / 2 : area.rows;
    struct area first = area_part(&area, 0, 0, cols, rows);
    struct area second = is_stacked ? area_part(&area, 0, rows, cols, area.rows - rows)
                                    : area_part(&area, cols, 0, area.cols - cols, rows);
    struct trend_view view, minute;

    read_trend(wall, &view);
    view_trend(wall->screen->model, VIEW_NO_STREAM, TREND_MINUTE, &minute);
    bool is_current = wall->facts.has_data && minute.ended_at_ns == 0;
    draw_chart(&first,
               &(struct chart){"WRITES", "/s", &view.writes,
                               is_current ? minute.writes.steps[TREND_STEPS - 1] : -1,
                               spark_scale(spark_peak(&view.writes)), NULL},
               &view);
    draw_chart(
        &second,
        &(struct chart){"MIRROR LAG", "", &view.lag,
                        is_current ? minute.lag.steps[TREND_STEPS - 1] : -1, spark_lag_scale(&view),
                        wall->facts.top.outage.is_unprotected &&
                                !wall->facts.top.outage.is_partial && wall->facts.run.run == NULL
                            ? "no copy in another region"
                            : NULL},
        &view);
}
