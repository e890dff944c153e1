/*
 * timeline.c - an overview of a recording, with the current position.
 *
 * How:   each column is a round span of time. The rows show the worst verdict, actions, messages at
 *        risk and marks, each labelled inline.
 * Rules: colour only repeats the text. Unrecorded time is blank, never shown as healthy.
 * See:   include/farshore/ui/replay_view.h; tests/unit/ui/widgets/test_timeline.c
 */
#include "timeline.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#define HOUR_NS (60 * NS_PER_MINUTE)
#define TICK_COLS_LEAST 12
#define ROWS_TALL 30 /* minimum screen height for the full strip */

static const int64_t zooms_ns[] = {0, HOUR_NS, 10 * NS_PER_MINUTE};
#define ZOOMS ((int)(ARRAY_COUNT(zooms_ns)))

enum row_kind {
    ROW_VERDICT,
    ROW_ACTIONS, /* runs and injected faults */
    ROW_LOSS,
    ROW_MARKS,
    ROW_EVENTS /* actions and marks in one, where rows are few */
};

int timeline_rows(int rows)
{
    return rows >= ROWS_TALL ? 6 : rows >= LAYOUT_TIGHT_ROWS ? 4 : rows >= 12 ? 2 : 0;
}

struct timeline_form timeline_form(int cols)
{
    struct timeline_form form = {.label_cols = cols >= 30 ? 9 : 0};

    form.columns = cols - form.label_cols - 1;
    form.columns = form.columns < 1 ? 1 : form.columns;
    return form;
}

/* The first of the steps that is long enough; beyond the last one a multiple of it. */
static int64_t round_step(const int *steps_s, size_t count, int64_t least_ns)
{
    int64_t last_ns = steps_s[count - 1] * NS_PER_S;

    for (size_t i = 0; i < count; i++) {
        if (steps_s[i] * NS_PER_S >= least_ns) {
            return steps_s[i] * NS_PER_S;
        }
    }
    return (least_ns + last_ns - 1) / last_ns * last_ns;
}

static int64_t column_step(int64_t least_ns)
{
    static const int steps_s[] = {1,   2,   3,   4,   5,   6,    8,    10,   12,   15,  20,  25,
                                  30,  40,  45,  50,  60,  75,   90,   120,  150,  180, 240, 300,
                                  360, 480, 600, 720, 900, 1200, 1500, 1800, 2400, 3600};

    return round_step(steps_s, ARRAY_COUNT(steps_s), least_ns);
}

/* The interval between tick labels, which are at round clock times. */
static int64_t tick_step(int64_t least_ns)
{
    static const int steps_s[] = {10,  15,   30,   60,   120,   300,   600,
                                  900, 1800, 3600, 7200, 10800, 21600, 43200};

    return round_step(steps_s, ARRAY_COUNT(steps_s), least_ns);
}

struct ui_replay_window timeline_window(int columns, int zoom, int64_t position_ns,
                                        int64_t length_ns)
{
    int64_t span_ns =
        zooms_ns[zoom] == 0 || zooms_ns[zoom] > length_ns ? length_ns : zooms_ns[zoom];
    int64_t step_ns = column_step(span_ns / columns + 1);
    int64_t half = columns > 3 ? columns / 2 : 1;
    int64_t all = length_ns / step_ns + 1;
    int64_t from = 0;

    if (all > columns) {
        /* Scroll by half a window, so the position stays in the middle and redraws are stable. */
        from = position_ns / step_ns / half * half - half / 2;
        from = from > all - columns ? all - columns : from;
        from = from < 0 ? 0 : from;
    }
    return (struct ui_replay_window){
        .columns = (size_t)columns, .from_ns = from * step_ns, .step_ns = step_ns};
}

int timeline_next_zoom(int zoom, int64_t length_ns)
{
    do {
        zoom = (zoom + 1) % ZOOMS;
    } while (zoom != 0 && zooms_ns[zoom] >= length_ns);
    return zoom;
}

/* What a row shows in one column. Neighbours with the same word are one span. */
struct span {
    const char *word; /* NULL: none */
    const char *fill;
    enum theme_role role;
    int weight; /* a word may cover the spans beside it that weigh less */
};

static struct span verdict_span(const struct ui_replay_column *column)
{
    enum severity severity = severity_of_verdict(column->verdict);
    const char *fill = severity == SEV_CRIT   ? "#"
                       : severity == SEV_WARN ? "~"
                       : severity == SEV_OK   ? "."
                                              : "?";

    return (struct span){name_of(&names_verdict, column->verdict), fill, role_of_severity(severity),
                         (int)severity};
}

/* By order of magnitude. */
static struct span loss_span(const struct ui_replay_column *column)
{
    static const char *const words[] = {"0",    "1-9",   "10+", "100+", "1,000+",
                                        "10k+", "100k+", "1M+", "10M+"};
    size_t digits = 0;

    if (!column->has_loss) {
        return (struct span){.fill = " "};
    }
    if (column->loss < 0) {
        return (struct span){"unknown", ".", ROLE_UNKNOWN, 0};
    }
    for (int64_t loss = column->loss; loss > 0 && digits + 1 < ARRAY_COUNT(words); loss /= 10) {
        digits++;
    }
    return (struct span){words[digits], digits > 0 ? "=" : ".", digits > 0 ? ROLE_TEXT : ROLE_DIM,
                         (int)digits};
}

static struct span span_of(enum row_kind kind, const struct ui_replay_column *column)
{
    if (!column->is_recorded) {
        return (struct span){.fill = " "};
    }
    if (kind == ROW_VERDICT) {
        return verdict_span(column);
    }
    if (kind == ROW_LOSS) {
        return loss_span(column);
    }
    if (kind != ROW_MARKS && (column->action[0] != '\0' || column->has_fault)) {
        return (struct span){column->action[0] != '\0' ? column->action : "fault", "*", ROLE_TITLE,
                             1};
    }
    if (kind != ROW_ACTIONS && column->has_mark) {
        return (struct span){"mark", "*", ROLE_TITLE, 1};
    }
    return (struct span){.fill = ".", .role = ROLE_DIM};
}

int timeline_help(const struct area *area, int y)
{
    static const char *const rows[][2] = {
        {"verdict", "the worst region:  . OK   ~ warning   # critical   ? unknown"},
        {"actions", "* a run, or a fault injected in the lab"},
        {"at risk", "messages that a failover would have lost, by order of magnitude"},
        {"blank", "nothing was recorded"},
    };
    struct line line = line_begin(area, y++);

    line_to(&line, 1);
    line_put(&line, ROLE_TITLE, "TIMELINE");
    line_put(&line, ROLE_DIM, "  each column shows the worst state in its time span");
    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        line = line_begin(area, y++);
        line_to(&line, 2);
        line_field(&line, ROLE_KEY, 9, rows[i][0]);
        line_put(&line, ROLE_TEXT, rows[i][1]);
    }
    return y + 1;
}

/* A row's columns, and the cells that they are drawn in. */
struct band {
    struct area area;
    enum row_kind kind;
    const struct ui_replay_column *columns;
    int count;
};

static bool are_lighter(const struct band *band, int from, int to, int weight)
{
    for (int i = from; i < to && i < band->count; i++) {
        if (span_of(band->kind, &band->columns[i]).weight >= weight) {
            return false;
        }
    }
    return to <= band->area.cols;
}

/* Draw a span's label inside it or else beside it, over lighter spans. `covered` is the column
 * after the previous label; returns the new value. */
static int put_word(const struct band *band, const struct span *span, int from, int to, int covered)
{
    int cols = grid_text_cols(span->word, band->area.grid->is_ascii);
    int at = (from > covered ? from : covered) + 1;
    enum theme_role role = span->role;

    if (at + cols > to) {
        role =
            span->role == ROLE_TITLE ? ROLE_TEXT : ROLE_DIM; /* avoid making the span look longer */
        if (to >= covered && are_lighter(band, to, to + cols, span->weight)) {
            at = to;
        } else if (from - cols > covered && are_lighter(band, from - cols, from, span->weight)) {
            at = from - cols;
        } else {
            return covered;
        }
    }
    (void)area_put(&band->area, at, 0, role, 0, span->word);
    return at + cols;
}

static void draw_band(const struct band *band)
{
    int covered = 0;

    for (int i = 0; i < band->count; i++) {
        struct span span = span_of(band->kind, &band->columns[i]);
        (void)area_put(&band->area, i, 0, span.role, 0, span.fill);
    }
    for (int from = 0, to = 1; from < band->count; from = to++) {
        struct span span = span_of(band->kind, &band->columns[from]);
        if (span.word == NULL) {
            continue;
        }
        while (to < band->count &&
               text_equal(span_of(band->kind, &band->columns[to]).word, span.word)) {
            to++;
        }
        covered = put_word(band, &span, from, to, covered);
    }
}

static void draw_row(const struct screen *screen, const struct area *area, int y,
                     enum row_kind kind, const char *label)
{
    struct timeline_form form = timeline_form(area->cols);
    const struct ui_replay *replay = screen->replay;
    struct line line = line_begin(area, y);
    struct band band = {area_part(area, form.label_cols, y, form.columns, 1), kind, replay->columns,
                        replay->column_count < (size_t)form.columns ? (int)replay->column_count
                                                                    : form.columns};

    if (form.label_cols > 0) {
        line_to(&line, 1);
        line_put(&line, ROLE_HEAD, label);
    }
    if (replay->column_count == 0) {
        line_to(&line, form.label_cols);
        line_put(&line, ROLE_DIM, kind == ROW_VERDICT ? "reading the recording" : "");
    }
    draw_band(&band);
}

/* The wall-clock time at an offset in the recording, assuming that the clock was not stepped. */
static int64_t at_of(const struct screen *screen, int64_t offset_ns)
{
    return model_at_ns(screen->model) + offset_ns - screen->replay->position_ns;
}

/* Draw the tick labels and the position cursor. */
static void draw_scale(const struct screen *screen, const struct area *area, int y,
                       const struct ui_replay_window *window)
{
    struct timeline_form form = timeline_form(area->cols);
    struct area scale = area_part(area, form.label_cols, y, form.columns, 1);
    const struct ui_replay *replay = screen->replay;
    int here = (int)((replay->position_ns - window->from_ns) / window->step_ns);
    int end = (int)((replay->length_ns - window->from_ns) / window->step_ns);
    int64_t tick_ns = tick_step(window->step_ns * TICK_COLS_LEAST);
    int64_t from_at_ns = at_of(screen, window->from_ns);
    struct line line = line_begin(&scale, 0);
    char clock[DURATION_TEXT_BYTES];

    line_rule_to(&line, end < scale.cols ? end + 1 : scale.cols);
    for (int64_t at = (from_at_ns / tick_ns + 1) * tick_ns;; at += tick_ns) {
        int column = (int)((at - from_at_ns) / window->step_ns);
        int width = tick_ns < NS_PER_MINUTE ? 8 : 5;
        if (column + width >= end || column + width >= scale.cols) {
            break;
        }
        if (here >= column - 1 && here <= column + width + 1) {
            continue; /* it would overlap the cursor */
        }
        (void)time_print_clock(clock, at);
        clock[width] = '\0';
        (void)area_put(&scale, column, 0, ROLE_RULE, 0, glyph_text(&scale, GLYPH_BAR));
        (void)area_put(&scale, column + 1, 0, ROLE_DIM, 0, clock);
    }
    if (replay->kind == UI_REPLAY_LOOK_BACK && end < scale.cols && end >= here + 5) {
        (void)area_put(&scale, end - 2, 0, ROLE_TITLE, 0, "NOW");
    }
    (void)area_put(&scale, here - 1, 0, ROLE_RULE, 0, " ");
    (void)area_put(&scale, here, 0, ROLE_MODE, 0, "^");
    (void)area_put(&scale, here + 1, 0, ROLE_RULE, 0, " ");
}

static void draw_header(const struct screen *screen, const struct area *area,
                        const struct ui_replay_window *window)
{
    const char *key = keymap_key_for(screen->keymap, KEYS_REPLAY, ACTION_TIMELINE_ZOOM);
    int64_t end_ns = window->from_ns + window->step_ns * (int64_t)window->columns;
    bool is_wide = area->cols >= LAYOUT_WIDE_COLS;
    struct line line = line_begin(area, 0);
    char first[DURATION_TEXT_BYTES];
    char last[DURATION_TEXT_BYTES];
    char hint[48] = "";

    end_ns = end_ns > screen->replay->length_ns ? screen->replay->length_ns : end_ns;
    (void)time_print_clock(first, at_of(screen, window->from_ns));
    (void)time_print_clock(last, at_of(screen, end_ns));
    line_rule_to(&line, 2);
    line_to(&line, 3);
    line_put(&line, ROLE_TITLE, "TIMELINE");
    line_printf(&line, ROLE_HEAD, "  %s to %s", first, last);
    if (area->cols >= 60 && screen->replay->incidents > 0) {
        line_printf(&line, ROLE_TITLE, "  %zu incident%s", screen->replay->incidents,
                    screen->replay->incidents == 1 ? "" : "s");
    }
    if (area->cols >= 76) {
        int64_t seconds = window->step_ns / NS_PER_S;
        bool is_minutes = seconds % 60 == 0;
        line_printf(&line, ROLE_HEAD, "  1 column = %lld%s",
                    (long long)(is_minutes ? seconds / 60 : seconds), is_minutes ? "m" : "s");
    }
    if (key != NULL && timeline_next_zoom(screen->replay_view->zoom, screen->replay->length_ns) !=
                           screen->replay_view->zoom) {
        (void)snprintf(hint, sizeof(hint), is_wide ? "%s zoom: all, 1 hour, 10 min" : "%s zoom",
                       key);
    }
    header_end(&line, hint);
}

void timeline_draw(const struct screen *screen, const struct area *area)
{
    static const struct {
        enum row_kind kind;
        const char *label;
    } tall[] = {{ROW_VERDICT, "verdict"},
                {ROW_ACTIONS, "actions"},
                {ROW_LOSS, "at risk"},
                {ROW_MARKS, "marks"}};
    const struct ui_replay *replay = screen->replay;
    struct ui_replay_window window =
        timeline_window(timeline_form(area->cols).columns, screen->replay_view->zoom,
                        replay->position_ns, replay->length_ns);

    if (area->rows < 1) {
        return;
    }
    if (area->rows == 2) {
        draw_row(screen, area, 0, ROW_VERDICT, "verdict");
    } else {
        draw_header(screen, area, &window);
        for (int i = 0; i < area->rows - 2; i++) {
            bool is_merged = i == 1 && area->rows == 4;
            draw_row(screen, area, i + 1, is_merged ? ROW_EVENTS : tall[i].kind,
                     is_merged ? "events" : tall[i].label);
        }
    }
    draw_scale(screen, area, area->rows - 1, &window);
}
