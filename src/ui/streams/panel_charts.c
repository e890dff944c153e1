/*
 * panel_charts.c - mirror lag and write rate over the chosen span, where there is room.
 *
 * The charts show the selected stream, or all mirrored streams together.
 * See:   tests/unit/ui/screen/test_streams.c
 */
#include <stdio.h>

#include "farshore/base/duration.h"

#include "spark.h"
#include "ui/widgets/row_view.h"
#include "ui/widgets/screen.h"
#include "ui/widgets/top.h"

#define LARGE_COLS 160
#define LARGE_ROWS 45
#define EVENTS_ROWS 4 /* that a smaller screen keeps for the events */
#define CHART_ROWS 8  /* a header, a caption, five rows of bars, and the time axis */

/* The selected row, if its stream has a history; otherwise NULL, for all streams. */
static const struct mirror_row *read_trend(const struct screen *screen, struct trend_view *out)
{
    const struct mirror_rows *rows = screen->mirrors;
    const struct mirror_row *row =
        screen->state->selected[PANEL_MIRRORS].is_set && rows->selected < rows->count
            ? &rows->rows[rows->selected]
            : NULL;

    if (row != NULL && row->stream_index != VIEW_NO_STREAM) {
        spark_read(screen->model, screen->state, row->stream_index, out);
        if (row->kind == ROW_OF_MIRROR || spark_peak(&out->writes) >= 0) {
            return row;
        }
    }
    spark_read(screen->model, screen->state, VIEW_NO_STREAM, out);
    return NULL;
}

static void draw_chart(const struct area *area, const char *title, const char *unit,
                       const struct trend *trend, const struct trend_view *view, int64_t top)
{
    struct line line = line_begin(area, 0);
    struct area bars = area_part(area, 0, 1, area->cols, area->rows - 1);
    int64_t last = trend->steps[TREND_STEPS - 1];

    line_to(&line, 1);
    line_put(&line, ROLE_LABEL, title);
    line_printf(&line, ROLE_HEAD, ", %s", unit);
    line_put(&line, ROLE_TEXT, view->ended_at_ns != 0 ? "   last " : "   now ");
    if (last < 0) {
        line_put(&line, ROLE_UNKNOWN, "no data");
    } else {
        line_value(&line, FORM_COUNT, 0,
                   &(struct value){last, 0, view->ended_at_ns != 0 ? TRUST_LAST_KNOWN : TRUST_OK});
    }
    if (spark_peak(trend) >= 0) {
        line_put(&line, ROLE_TEXT, "   peak ");
        line_tally(&line, ROLE_TEXT, (uint64_t)spark_peak(trend));
    }
    spark_chart(&bars, trend, view, top);
}

static void draw_title(const struct screen *screen, const struct area *area,
                       const struct mirror_row *row, const struct trend_view *view)
{
    uint32_t unsampled = row == NULL ? view_trends_unsampled(screen->model) : 0;
    char title[32], key[64], hint[128], name[UI_NAME_BYTES], time[DURATION_TEXT_BYTES];

    (void)snprintf(title, sizeof(title), "LAST %s", chart_span_name(screen->state->chart_span));
    struct line line = header_begin(screen, area, PANEL_CHARTS, title);
    line.at += 2;
    if (view->ended_at_ns != 0) {
        (void)time_print_clock(time, view->ended_at_ns);
        line_printf(&line, ROLE_WARN, "before the data ended at %s  ", time);
    }
    line_put(&line, ROLE_TEXT,
             row != NULL ? row_stream_name(row->stream, name) : "all mirrored streams");
    if (unsampled > 0 && view->ended_at_ns == 0) {
        line_put(&line, ROLE_TEXT, ", ");
        line_tally(&line, ROLE_WARN, unsampled);
        line_put(&line, ROLE_WARN, " without data now");
    }
    key_label(screen, ACTION_CHART_SPAN, "1m, 10m, 1h", key, sizeof(key));
    (void)snprintf(hint, sizeof(hint), "%s%s", row == NULL ? "select a stream to chart it  " : "",
                   key);
    header_end(&line, hint);
}

static void charts_draw(const struct screen *screen, const struct area *area)
{
    struct trend_view view;
    const struct mirror_row *row = read_trend(screen, &view);
    struct area left = area_part(area, 0, 1, area->cols / 2, area->rows - 1);
    struct area right = area_part(area, left.cols, 1, area->cols - left.cols, area->rows - 1);

    draw_title(screen, area, row, &view);
    draw_chart(&left, row != NULL ? "Mirror lag" : "Highest mirror lag", "messages", &view.lag,
               &view, spark_lag_scale(&view));
    draw_chart(&right, "Writes", "messages per second", &view.writes, &view,
               spark_scale(spark_peak(&view.writes)));
}

/* The rows that no other panel wants. */
static int spare_rows(const struct screen *screen, int cols)
{
    int spare = screen->layout.body.rows - EVENTS_ROWS;

    for (enum ui_panel panel = 0; panel < PANEL_CHARTS; panel++) {
        spare -= panel_by_id(panel)->want != NULL ? panel_by_id(panel)->want(screen, cols) : 0;
    }
    return spare;
}

/* A large screen always has the charts. In an outage, the spare rows go to the events. */
static int charts_want(const struct screen *screen, int cols)
{
    bool is_calm = screen->facts->trouble == 0 && screen->facts->incident.region == NULL;
    int spare = is_calm && screen->layout.is_wide ? spare_rows(screen, cols) : 0;
    struct trend_view all;

    if (spare < CHART_ROWS && (cols < LARGE_COLS || screen->root.rows < LARGE_ROWS)) {
        return 0;
    }
    view_trend(screen->model, VIEW_NO_STREAM, TREND_HOUR, &all);
    if (screen->mirrors->mirrors == 0 && spark_peak(&all.writes) < 0) {
        return 0;
    }
    return spare >= 2 * CHART_ROWS + EVENTS_ROWS ? 2 * CHART_ROWS : CHART_ROWS;
}

const struct panel panel_charts = {
    .name = "charts",
    .shrink[SHAPE_WIDE] = {{25, 0}},
    .shrink[SHAPE_NARROW] = {{5, 0}},
    .shrink[SHAPE_TIGHT] = {{5, 0}},
    .want = charts_want,
    .draw = charts_draw,
    .no_rows_hint = "select a row under STREAMS to chart that stream",
};
