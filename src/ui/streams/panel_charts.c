/*
 * panel_charts.c - mirror lag and write rate of the last minute, on large terminals.
 *
 * The charts show the selected stream, or all mirrored streams together.
 * See:   tests/unit/ui/screen/test_streams.c
 */
#include <stdio.h>

#include "spark.h"
#include "ui/widgets/row_view.h"
#include "ui/widgets/screen.h"

#define LEAST_COLS 160
#define LEAST_ROWS 45
#define CHART_ROWS 8    /* a header, a caption, five rows of bars, and the time axis */
#define TOTAL_MOST 1000 /* mirrors that are added up for each frame */

struct charts {
    struct traffic_view traffic;
    const struct mirror_row *row; /* NULL: of all */
};

/* The selected mirror; otherwise the first if there are too many to add up; otherwise NULL. */
static const struct mirror_row *chosen_row(const struct screen *screen)
{
    const struct mirror_rows *rows = screen->mirrors;

    if (screen->state->selected[PANEL_MIRRORS].is_set && rows->selected < rows->count &&
        rows->rows[rows->selected].kind == ROW_OF_MIRROR) {
        return &rows->rows[rows->selected];
    }
    for (size_t i = 0; i < rows->count && rows->mirrors > TOTAL_MOST; i++) {
        if (rows->rows[i].kind == ROW_OF_MIRROR) {
            return &rows->rows[i];
        }
    }
    return NULL;
}

static struct charts charts_read(const struct screen *screen)
{
    struct charts out = {.row = chosen_row(screen)};

    if (out.row == NULL) {
        view_traffic(screen->model, &out.traffic);
    } else {
        view_lag_minute(screen->model, out.row->index, &out.traffic.lag);
        view_writes_minute(screen->model, out.row->index, &out.traffic.writes);
    }
    return out;
}

static void draw_chart(const struct area *area, const char *title, const char *unit,
                       const struct minute *minute, int64_t top)
{
    struct line line = line_begin(area, 0);
    struct area bars = area_part(area, 0, 1, area->cols, area->rows - 1);
    int64_t now = minute->steps[VIEW_HISTORY - 1];

    line_to(&line, 1);
    line_put(&line, ROLE_LABEL, title);
    line_printf(&line, ROLE_HEAD, ", %s", unit);
    line_put(&line, ROLE_TEXT, "   now ");
    if (now < 0) {
        line_put(&line, ROLE_UNKNOWN, "no data");
    } else {
        line_tally(&line, ROLE_TEXT, (uint64_t)now);
    }
    if (spark_peak(minute) >= 0) {
        line_put(&line, ROLE_TEXT, "   peak ");
        line_tally(&line, ROLE_TEXT, (uint64_t)spark_peak(minute));
    }
    spark_chart(&bars, ROLE_SPARK, minute, top);
}

static void draw_title(const struct screen *screen, const struct area *area,
                       const struct charts *charts)
{
    struct line line = header_begin(screen, area, PANEL_CHARTS, "LAST 60s");
    uint32_t unsampled = charts->traffic.unsampled;
    char name[UI_NAME_BYTES];

    line.at += 2;
    if (charts->row != NULL) {
        line_put(&line, ROLE_TEXT, row_stream_name(mirror_row_origin(charts->row), name));
        header_end(&line, "");
        return;
    }
    line_put(&line, ROLE_TEXT, "all mirrored streams");
    if (unsampled > 0) {
        line_put(&line, ROLE_TEXT, ", ");
        line_tally(&line, ROLE_WARN, unsampled);
        line_put(&line, ROLE_WARN, " without data now");
    }
    header_end(&line, "select a stream to chart it");
}

static void charts_draw(const struct screen *screen, const struct area *area)
{
    struct charts charts = charts_read(screen);
    const struct traffic_view *traffic = &charts.traffic;
    struct area left = area_part(area, 0, 1, area->cols / 2, area->rows - 1);
    struct area right = area_part(area, area->cols / 2, 1, area->cols / 2, area->rows - 1);
    int64_t writes = spark_peak(&traffic->writes);
    const struct value rate = {writes, 0, writes < 0 ? TRUST_UNKNOWN : TRUST_OK};

    draw_title(screen, area, &charts);
    draw_chart(&left, charts.row != NULL ? "Mirror lag" : "Highest mirror lag", "messages",
               &traffic->lag, spark_lag_scale(&traffic->lag, &rate));
    draw_chart(&right, "Throughput", "messages written per second", &traffic->writes,
               spark_scale(writes));
}

static int charts_want(const struct screen *screen, int cols)
{
    bool is_large = cols >= LEAST_COLS && screen->root.rows >= LEAST_ROWS;

    return is_large && screen->mirrors->mirrors > 0 ? CHART_ROWS : 0;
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
