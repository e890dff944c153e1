/*
 * chart_draw.c - a chart's lanes, curves, time axis and chapters, for the replay and the post-mortem.
 *
 * How:   each row has its name on the left, and its total or scale on the right.
 * Rules: colour only repeats the glyphs. A word is written only inside a bar that is long enough, so
 *        that nothing looks longer than it was.
 * See:   tests/unit/ui/widgets/test_chart_draw.c
 */
#include "chart_draw.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"

#define LABEL_COLS 10 /* at least: a time of day and a blank */
#define TOTAL_COLS 14 /* " 23h59m not OK" */
#define LABELS_FROM_COLS 30
#define TOTALS_FROM_COLS 70
#define TICK_COLS_LEAST 12
#define LEVELS 9 /* of a cell, above that of 0 */
#define RUN_GLYPH "="
#define MARK_GLYPH "*"
#define CUT_GLYPH "/"

struct canvas {
    const struct chart_drawing *drawing;
    struct area area;
    struct area plot; /* the columns of the axis */
    int label_cols;
    struct chart_axis axis;
    struct chart_chapter chapters[CHART_CHAPTERS];
    size_t chapter_count;
    int y; /* the next row */
};

/* What one column of a row shows. Neighbours with the same word are one bar. */
struct stroke {
    const char *glyph, *word; /* word may be NULL */
    enum theme_role role;
};

int chart_shape_rows(const struct chart_shape *shape)
{
    return shape->lanes + 2 * shape->curve_rows + (shape->has_chapter_row ? 1 : 0) + 1 +
           shape->legend_rows;
}

static void put_sides(const struct canvas *canvas, const char *label, enum theme_role total_role,
                      const char *total)
{
    struct line line = line_begin(&canvas->area, canvas->y);

    if (canvas->label_cols > 0) {
        line_name(&line, ROLE_HEAD, canvas->label_cols - 1, label, NULL);
    }
    line.at = canvas->label_cols + canvas->axis.columns + 1;
    line_put(&line, total_role, total);
}

static void put_strokes(const struct canvas *canvas, int y, const struct stroke *strokes)
{
    for (int from = 0, to = 0; from < canvas->axis.columns; from = to) {
        const struct stroke *stroke = &strokes[from];
        for (; to < canvas->axis.columns && strokes[to].word == stroke->word; to++) {
            (void)area_put(&canvas->plot, to, y, strokes[to].role, 0, strokes[to].glyph);
        }
        int cols = stroke->word != NULL ? (int)strlen(stroke->word) : 0;
        if (cols > 0 && cols + 4 <= to - from) {
            enum theme_role role =
                stroke->role == ROLE_BIG_CRIT ? ROLE_HEADLINE_CRIT : stroke->role;
            (void)area_put(&canvas->plot, from + 2, y, role, 0, stroke->word);
        }
    }
}

/* ---- lanes ---- */

static struct stroke lane_stroke(const struct area *area, const struct chart_cell *cell)
{
    static const enum theme_glyph glyphs[] = {
        [SEV_OK] = GLYPH_LINK_UP,      [SEV_INFO] = GLYPH_SPARK_NONE,
        [SEV_UNKNOWN] = GLYPH_UNKNOWN, [SEV_WARN] = GLYPH_LINK_DEGRADED,
        [SEV_CRIT] = GLYPH_BIG,
    };
    enum severity severity = severity_of_verdict(cell->verdict);
    enum theme_role role = severity == SEV_CRIT ? ROLE_BIG_CRIT : role_of_severity(severity);

    if (!cell->is_recorded) {
        return (struct stroke){" ", NULL, ROLE_TEXT};
    }
    if (cell->is_brief) {
        return (struct stroke){glyph_text(area, GLYPH_CROSS), NULL, role};
    }
    return (struct stroke){glyph_text(area, glyphs[severity]),
                           severity == SEV_OK ? NULL : name_of(&names_verdict, cell->verdict),
                           role};
}

static int cell_weight(const struct chart_cell *cell)
{
    return !cell->is_recorded ? -1 : 2 * (int)severity_of_verdict(cell->verdict) - cell->is_brief;
}

/* The worst of the lanes from `first` until before `end`. */
static void draw_lane(struct canvas *canvas, size_t first, size_t end)
{
    const struct chart *chart = canvas->drawing->chart;
    struct chart_cell worst[CHART_COLUMNS] = {0};
    struct chart_cell cells[CHART_COLUMNS];
    struct stroke strokes[CHART_COLUMNS];
    char label[CHART_NAME_BYTES] = "regions", total[DURATION_TEXT_BYTES + 8] = "";
    int64_t trouble_ns = 0;

    for (size_t lane = first; lane < end; lane++) {
        trouble_ns = chart_lane(chart, lane, &canvas->axis, cells);
        for (int i = 0; i < canvas->axis.columns; i++) {
            worst[i] = cell_weight(&cells[i]) > cell_weight(&worst[i]) ? cells[i] : worst[i];
        }
    }
    for (int i = 0; i < canvas->axis.columns; i++) {
        strokes[i] = lane_stroke(&canvas->plot, &worst[i]);
    }
    if (end - first == 1) {
        text_copy(label, sizeof(label), chart_lane_name(chart, first));
    } else if (first > 0) {
        (void)snprintf(label, sizeof(label), "%zu others", end - first);
    }
    if (end - first == 1 && trouble_ns > 0) {
        (void)strcpy(total + duration_print_lag(total, wide_later(trouble_ns, NS_PER_S / 10)),
                     " not OK");
    }
    put_strokes(canvas, canvas->y, strokes);
    put_sides(canvas, label, ROLE_TEXT, total);
    canvas->y++;
}

/* ---- curves ---- */

static int by_value(const void *a, const void *b)
{
    return (*(const int64_t *)a > *(const int64_t *)b) -
           (*(const int64_t *)a < *(const int64_t *)b);
}

/* The value of a full column. A burst of writes, as by a reconcile, is clipped so that it does not
 * flatten the rest. */
static int64_t scale_of(const int64_t *values, int count, enum chart_curve curve, bool *is_clipped)
{
    int64_t sorted[CHART_COLUMNS];
    size_t used = 0;

    for (int i = 0; i < count; i++) {
        sorted[used] = values[i];
        used += values[i] > 0 ? 1 : 0;
    }
    *is_clipped = false;
    if (used == 0) {
        return 0;
    }
    qsort(sorted, used, sizeof(sorted[0]), by_value);
    int64_t most = wide_scale(sorted[used * 3 / 4], 2, 1);
    *is_clipped = curve == CHART_WRITES && sorted[used - 1] > most;
    return *is_clipped ? most : sorted[used - 1];
}

/* row counts from the bottom. */
static struct stroke curve_stroke(const struct area *area, int64_t value, int64_t top, int row,
                                  int rows)
{
    static const char unknown[] = " unknown ", no_mirror[] = " no mirror ";
    int levels = LEVELS * rows;
    /* Rounded up, so that only 0 is level 0. */
    int level = value <= 0     ? 0
                : value >= top ? levels
                               : 1 + (int)wide_scale(value - 1, levels, top);

    level -= row * LEVELS;
    if (value == CHART_UNRECORDED || (row > 0 && level <= 0)) {
        return (struct stroke){" ", NULL, ROLE_TEXT};
    }
    if (value == CHART_UNKNOWN) {
        return (struct stroke){glyph_text(area, GLYPH_UNKNOWN), unknown, ROLE_UNKNOWN};
    }
    if (value == CHART_NO_MIRROR) {
        return (struct stroke){glyph_text(area, GLYPH_LINK_DOWN), no_mirror, ROLE_WARN};
    }
    return (struct stroke){
        glyph_text(area, (enum theme_glyph)(GLYPH_SPARK_0 + (level < LEVELS ? level : LEVELS))),
        NULL, value == 0 ? ROLE_DIM : ROLE_SPARK};
}

static void draw_curve(struct canvas *canvas, enum chart_curve curve)
{
    int rows = canvas->drawing->shape.curve_rows;
    int64_t values[CHART_COLUMNS];
    struct stroke strokes[CHART_COLUMNS];
    char number[NUMBER_TEXT_BYTES], scale[NUMBER_TEXT_BYTES + 8] = "";
    bool is_clipped = false;

    if (rows == 0) {
        return;
    }
    chart_curve(canvas->drawing->chart, curve, &canvas->axis, values);
    int64_t top = scale_of(values, canvas->axis.columns, curve, &is_clipped);
    for (int row = 0; row < rows; row++) {
        for (int i = 0; i < canvas->axis.columns; i++) {
            strokes[i] = curve_stroke(&canvas->plot, values[i], top, row, rows);
        }
        put_strokes(canvas, canvas->y + rows - 1 - row, strokes);
    }
    if (top > 0) {
        (void)(top < 1000000 ? number_print_grouped(number, top) : number_print_short(number, top));
        (void)snprintf(scale, sizeof(scale), "0-%s%s%s", number, is_clipped ? "+" : "",
                       curve == CHART_WRITES ? "/s" : "");
    }
    put_sides(canvas, curve == CHART_WRITES ? "writes" : "at risk", ROLE_DIM, scale);
    canvas->y += rows;
}

/* ---- chapters ---- */

static void put_where(const struct canvas *canvas, enum chart_curve curve, const char *glyph)
{
    int64_t values[CHART_COLUMNS];

    chart_curve(canvas->drawing->chart, curve, &canvas->axis, values);
    for (int i = 0; i < canvas->axis.columns; i++) {
        if (values[i] > 0) {
            (void)area_put(&canvas->plot, i, canvas->y, ROLE_TEXT, 0, glyph);
        }
    }
}

static void put_runs_and_marks(const struct canvas *canvas)
{
    put_where(canvas, CHART_RUNS, RUN_GLYPH);
    put_where(canvas, CHART_MARKS, MARK_GLYPH);
}

/* Chapters that share a column move aside, and keep their order. */
static void put_numbers(const struct canvas *canvas, int cursor)
{
    int count = (int)canvas->chapter_count;
    int column = -1;

    for (int i = 0; i < count; i++) {
        const char digit[] = {(char)('1' + i), '\0'};
        int own = chart_column_of(&canvas->axis, canvas->chapters[i].mono_ns);
        column = (int)wide_least(wide_later(own, column + 1), canvas->axis.columns - count + i);
        (void)area_put(&canvas->plot, column, canvas->y, column == cursor ? ROLE_MODE : ROLE_KEY, 0,
                       digit);
    }
}

struct legend_form {
    bool has_clocks, has_stage_times;
    int gap;
    int name_cols, stage_cols; /* at most */
};

/* Draw into the area, which may have no rows. Returns the rows that the legend needs. */
static int put_legend(const struct canvas *canvas, const struct area *area,
                      const struct legend_form *form)
{
    const struct chart_drawing *drawing = canvas->drawing;
    size_t current =
        chart_chapters_begun(canvas->chapters, canvas->chapter_count, drawing->cursor_ns);
    struct line line = line_begin(area, 0);

    for (size_t i = 0; i < canvas->chapter_count; i++) {
        const struct chart_chapter *chapter = &canvas->chapters[i];
        bool has_time = chapter->is_stage ? form->has_stage_times : form->has_clocks;
        int cols = (int)wide_least(grid_text_cols(chapter->name, area->grid->is_ascii),
                                   chapter->is_stage ? form->stage_cols : form->name_cols);
        if (line.at + 2 + cols + (has_time ? 1 + (int)strlen(chapter->time) : 0) >
            canvas->area.cols) {
            line = line_begin(area, line.row + 1);
        }
        line.marks = drawing->has_cursor && i + 1 == current ? MARK_SELECTED : 0;
        line_printf(&line, ROLE_KEY, "%zu ", i + 1);
        line_field(&line, ROLE_TEXT, cols, chapter->name);
        if (has_time) {
            line_printf(&line, ROLE_DIM, " %s", chapter->time);
        }
        line.at += form->gap;
    }
    return line.row + 1;
}

/* The most detailed legend that fits. The stages' names are the last to be cut. */
static void draw_legend(const struct canvas *canvas)
{
    static const struct legend_form forms[] = {
        {true, true, 2, 80, 80},   {true, true, 2, 30, 80},   {false, true, 2, 30, 80},
        {false, false, 2, 30, 80}, {false, false, 1, 16, 80}, {false, false, 1, 11, 80},
        {false, false, 1, 7, 80},  {false, false, 1, 6, 6},   {false, false, 1, 4, 4},
    };
    int rows = canvas->drawing->shape.legend_rows;
    struct area area = area_part(&canvas->area, 0, canvas->y, canvas->area.cols, rows);
    struct area nowhere = area;
    size_t i = 0;

    nowhere.rows = 0;
    while (i + 1 < ARRAY_COUNT(forms) && put_legend(canvas, &nowhere, &forms[i]) > rows) {
        i++;
    }
    (void)put_legend(canvas, &area, &forms[i]);
}

/* ---- the axis ---- */

static int64_t at_of(const struct canvas *canvas, int column)
{
    const struct chart_range *range = &canvas->drawing->range;
    return wide_count(
        wide_add(range->from_at_ns, canvas->axis.edges_ns[column] - canvas->axis.edges_ns[0]));
}

/* The interval between ticks, which are at round times of day. */
static int64_t tick_step(int64_t column_ns)
{
    static const int steps_s[] = {10,  15,   30,   60,   120,   300,   600,
                                  900, 1800, 3600, 7200, 10800, 21600, 43200};
    size_t i = 0;

    while (i + 1 < ARRAY_COUNT(steps_s) && steps_s[i] * NS_PER_S / TICK_COLS_LEAST < column_ns) {
        i++;
    }
    return steps_s[i] * NS_PER_S;
}

static bool is_free(const struct canvas *canvas, int from, int to, int cursor)
{
    for (int i = from; i < to; i++) {
        if (i >= canvas->axis.columns || i == cursor || canvas->axis.is_cut[i]) {
            return false;
        }
    }
    return true;
}

static void put_ticks(const struct canvas *canvas, int cursor)
{
    int64_t tick_ns = tick_step(canvas->axis.edges_ns[1] - canvas->axis.edges_ns[0]);
    int cols = tick_ns < NS_PER_MINUTE ? 8 : 5;
    char clock[DURATION_TEXT_BYTES];

    for (int i = 0; i < canvas->axis.columns; i++) {
        int64_t at_ns = (at_of(canvas, i + 1) - 1) / tick_ns * tick_ns;
        if (at_ns >= at_of(canvas, i) && is_free(canvas, i, i + cols + 1, cursor)) {
            (void)time_print_clock(clock, at_ns);
            clock[cols] = '\0';
            (void)area_put(&canvas->plot, i, canvas->y, ROLE_RULE, 0,
                           glyph_text(&canvas->plot, GLYPH_BAR));
            i += area_put(&canvas->plot, i + 1, canvas->y, ROLE_DIM, 0, clock);
        }
    }
}

/* Returns the time that its cuts leave out. */
static int64_t draw_axis(struct canvas *canvas)
{
    const struct chart_drawing *drawing = canvas->drawing;
    int cursor = drawing->has_cursor ? chart_column_of(&canvas->axis, drawing->cursor_ns) : -1;
    char first[DURATION_TEXT_BYTES], last[DURATION_TEXT_BYTES];
    int64_t cut_ns = 0;

    for (int i = 0; i < canvas->axis.columns; i++) {
        bool is_cut = canvas->axis.is_cut[i];
        cut_ns += is_cut ? canvas->axis.edges_ns[i + 1] - canvas->axis.edges_ns[i] : 0;
        (void)area_put(&canvas->plot, i, canvas->y, ROLE_RULE, 0,
                       is_cut ? CUT_GLYPH : glyph_text(&canvas->plot, GLYPH_RULE));
    }
    if (drawing->shape.has_chapter_row) {
        put_ticks(canvas, cursor);
    } else {
        put_runs_and_marks(canvas);
    }
    if (cursor >= 0) {
        (void)area_put(&canvas->plot, cursor, canvas->y, ROLE_MODE, 0, "^");
    }
    if (!drawing->shape.has_chapter_row) {
        put_numbers(canvas, cursor);
    }
    (void)time_print_clock(first, at_of(canvas, 0));
    (void)time_print_clock(last, at_of(canvas, canvas->axis.columns));
    put_sides(canvas, first, ROLE_HEAD, drawing->end_label != NULL ? drawing->end_label : last);
    canvas->y++;
    return cut_ns;
}

/* ---- all of it ---- */

/* Region names are whole, unless they would take more than a third of the width. */
static int label_cols(const struct chart_drawing *drawing, const struct area *area)
{
    size_t lanes = chart_lanes(drawing->chart), rows = (size_t)drawing->shape.lanes;
    int cols = LABEL_COLS;

    for (size_t i = 0; i < (lanes > rows ? rows - 1 : lanes); i++) {
        int own = grid_text_cols(chart_lane_name(drawing->chart, i), area->grid->is_ascii) + 1;
        cols = (int)wide_later(cols, wide_least(own, area->cols / 3));
    }
    return area->cols >= LABELS_FROM_COLS ? cols : 0;
}

int64_t chart_draw(const struct chart_drawing *drawing, const struct area *area)
{
    const struct chart_range *range = &drawing->range;
    struct canvas canvas = {drawing, *area, .label_cols = label_cols(drawing, area)};
    size_t lanes = chart_lanes(drawing->chart), rows = (size_t)drawing->shape.lanes;

    chart_axis_even(&canvas.axis, range->from_ns, range->to_ns,
                    area->cols - canvas.label_cols -
                        (area->cols >= TOTALS_FROM_COLS ? TOTAL_COLS : 0));
    chart_axis_cut(&canvas.axis, drawing->chart, range->keep_ns);
    canvas.plot = area_part(area, canvas.label_cols, 0, canvas.axis.columns, area->rows);
    canvas.chapter_count =
        chart_chapters(drawing->chart, range->from_ns, range->to_ns, canvas.chapters);
    for (size_t i = 0; i < rows; i++) {
        draw_lane(&canvas, i, i + 1 < rows ? i + 1 : lanes);
    }
    draw_curve(&canvas, CHART_WRITES);
    draw_curve(&canvas, CHART_RISK);
    if (drawing->shape.has_chapter_row) {
        put_runs_and_marks(&canvas);
        put_numbers(&canvas, -1);
        put_sides(&canvas, "chapters", ROLE_TEXT, "");
        canvas.y++;
    }
    int64_t cut_ns = draw_axis(&canvas);
    if (drawing->shape.legend_rows > 0) {
        draw_legend(&canvas);
    }
    return cut_ns;
}

void chart_draw_key(struct line *line)
{
    static const struct {
        struct chart_cell cell;
        const char *text;
    } keys[] = {
        {{true, false, VERDICT_OK}, "OK"},           {{true, false, VERDICT_DEGRADED}, "warning"},
        {{true, false, VERDICT_DOWN}, "critical"},   {{true, true, VERDICT_DEGRADED}, "brief"},
        {{true, false, VERDICT_UNKNOWN}, "unknown"},
    };

    for (size_t i = 0; i < ARRAY_COUNT(keys); i++) {
        struct stroke stroke = lane_stroke(&line->area, &keys[i].cell);
        line_put(line, stroke.role, stroke.glyph);
        line_printf(line, ROLE_TEXT, " %s  ", keys[i].text);
    }
    line_glyph(line, ROLE_WARN, GLYPH_LINK_DOWN);
    line_put(line, ROLE_TEXT, " no mirror  " RUN_GLYPH " run");
}

/* Append the rows that are not blank, without trailing blanks. */
static void put_rows(const struct grid *grid, struct strbuf *out)
{
    for (int y = 0; y < grid->rows; y++) {
        int end = grid->cols;
        while (end > 0 && text_equal(grid_cell(grid, end - 1, y)->text, " ")) {
            end--;
        }
        for (int x = 0; x < end; x++) {
            strbuf_put(out, grid_cell(grid, x, y)->text);
        }
        strbuf_put(out, end > 0 ? "\n" : "");
    }
}

bool chart_text(const struct chart *chart, const struct chart_range *range, struct strbuf *out)
{
    int lanes = (int)wide_clamp((int64_t)chart_lanes(chart), 1, 4);
    const struct chart_drawing drawing = {chart, *range, .shape = {lanes, 2, true, 2}};
    int rows = chart_shape_rows(&drawing.shape);
    char length[DURATION_TEXT_BYTES];
    struct theme theme;
    struct grid grid;

    theme_init(&theme);
    grid_init(&grid, alloc_heap());
    grid.is_ascii = true;
    if (!grid_resize(&grid, CHART_TEXT_COLS, rows + 1)) {
        return false;
    }
    struct area area = grid_area(&grid, &theme);
    int64_t cut_ns = chart_draw(&drawing, &area);
    struct line line = line_begin(&area, rows);
    chart_draw_key(&line);
    line_put(&line, ROLE_TEXT, "  _ zero");
    if (cut_ns > 0) {
        (void)duration_print_lag(length, cut_ns);
        line_printf(&line, ROLE_TEXT, "  " CUT_GLYPH CUT_GLYPH " %s left out", length);
    }
    put_rows(&grid, out);
    grid_destroy(&grid);
    return true;
}
