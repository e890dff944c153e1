/*
 * spark.c - a minute of samples as bars on a scale that starts at 0: in one row, or as a chart.
 *
 * See: tests/unit/ui/screen/test_streams.c
 */
#include "spark.h"

#include <stdio.h>
#include <string.h>

#define LEVELS 9 /* of a cell, above that of 0 */
#define SCALE_MOST INT64_C(5000000000000000)
#define LAG_SCALE_LEAST 100
#define AXIS_COLS 7 /* of a chart's scale, with its line */

int64_t spark_peak(const struct minute *minute)
{
    int64_t peak = -1;

    for (size_t i = 0; i < VIEW_HISTORY; i++) {
        peak = minute->steps[i] > peak ? minute->steps[i] : peak;
    }
    return peak;
}

int64_t spark_scale(int64_t peak)
{
    int64_t power = 10;

    while (5 * power < peak && 5 * power < SCALE_MOST) {
        power *= 10;
    }
    return peak <= power ? power : peak <= 2 * power ? 2 * power : 5 * power;
}

int64_t spark_lag_scale(const struct minute *lag, const struct value *rate_per_s)
{
    int64_t rate = rate_per_s->trust == TRUST_UNKNOWN ? 0 : rate_per_s->number;
    int64_t in_flight = rate > SCALE_MOST ? SCALE_MOST : 2 * rate;
    int64_t least = in_flight > LAG_SCALE_LEAST ? in_flight : LAG_SCALE_LEAST;
    int64_t peak = spark_peak(lag);

    return spark_scale(peak > least ? peak : least);
}

void spark_scale_text(char *out, int64_t top)
{
    static const char *const units[] = {"", "k", "M", "G", "T", "P", "E"};
    size_t unit = 0;

    for (; top >= 1000 && top % 1000 == 0; top /= 1000) {
        unit++;
    }
    if (top > 1000) { /* half of a scale of 5k */
        (void)snprintf(out, VALUE_TEXT_BYTES, "%lld.%lld%s", (long long)(top / 1000),
                       (long long)(top % 1000 / 100), units[unit + 1]);
    } else {
        (void)snprintf(out, VALUE_TEXT_BYTES, "%lld%s", (long long)top, units[unit]);
    }
}

/* Rounded up, so that nothing but 0 is level 0. */
static int level_of(int64_t sample, int64_t top, int levels)
{
    return sample >= top ? levels : (int)((sample * levels + top - 1) / top);
}

static enum theme_glyph glyph_of(int level)
{
    return (enum theme_glyph)(GLYPH_SPARK_0 + (level < LEVELS ? level : LEVELS));
}

void line_spark(struct line *line, enum theme_role role, const struct minute *minute, int64_t top)
{
    for (size_t i = 0; i < VIEW_HISTORY; i++) {
        if (minute->steps[i] < 0) {
            line_glyph(line, ROLE_NO_VALUE, GLYPH_SPARK_NONE);
        } else {
            line_glyph(line, role, glyph_of(level_of(minute->steps[i], top, LEVELS)));
        }
    }
}

static void draw_bar(const struct area *bar, enum theme_role role, int64_t sample, int64_t top)
{
    int y = bar->rows - 1;

    if (sample < 0) {
        area_repeat(bar, 0, y, ROLE_NO_VALUE, 0, glyph_text(bar, GLYPH_SPARK_NONE), bar->cols);
        return;
    }
    int level = level_of(sample, top, LEVELS * bar->rows);
    do {
        area_repeat(bar, 0, y--, role, 0, glyph_text(bar, glyph_of(level)), bar->cols);
        level -= LEVELS;
    } while (level > 0);
}

static void draw_scale(const struct area *area, int rows, int64_t top)
{
    for (int y = 0; y < rows; y++) {
        struct line line = line_begin(area, y);
        char text[VALUE_TEXT_BYTES] = "";
        if (y == 0 || y == rows - 1) {
            spark_scale_text(text, y == 0 ? top : 0);
        } else if (2 * y == rows - 1) {
            spark_scale_text(text, top / 2);
        }
        line_field_right(&line, ROLE_HEAD, AXIS_COLS - 2, text);
        line.at++;
        line_glyph(&line, ROLE_RULE, GLYPH_BAR);
    }
}

static void draw_times(const struct area *area, int y, int cols)
{
    static const char *const times[] = {"60s ago", "45s", "30s", "15s", "now"};
    struct line line = line_begin(area, y);

    for (int i = 0; i < 5; i++) {
        int width = (int)strlen(times[i]);
        line.at = AXIS_COLS + i * cols / 4 - (i == 0 ? 0 : i == 4 ? width + 1 : width / 2 + 1);
        line_put(&line, ROLE_HEAD, times[i]);
    }
}

void spark_chart(const struct area *area, enum theme_role role, const struct minute *minute,
                 int64_t top)
{
    int rows = area->rows - 1;
    int step = (area->cols - AXIS_COLS) / VIEW_HISTORY;

    if (rows < 2 || step < 2) {
        return;
    }
    draw_scale(area, rows, top);
    for (int i = 0; i < VIEW_HISTORY; i++) {
        struct area bar = area_part(area, AXIS_COLS + i * step + step / 4, 0, step / 2, rows);
        draw_bar(&bar, role, minute->steps[i], top);
    }
    draw_times(area, rows, step * VIEW_HISTORY);
}
