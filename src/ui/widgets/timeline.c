/*
 * timeline.c - what a recording holds, and where in it one stands.
 *
 * Why:   whoever reviews an incident looks for its begin, its end and what was done, before any
 *        detail.
 * How:   each column is a span of time of a round length; a row a question: the worst verdict, what
 *        was done, how much would have been lost, what was marked. The legend names what is there.
 * Rules: letters say it, colour repeats it. What was not recorded is blank, never well.
 * See:   include/farshore/ui/replay_view.h; tests/unit/ui/widgets/test_timeline.c
 */
#include "timeline.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"

#define HOUR_NS (60 * NS_PER_MINUTE)
#define TICK_COLS_LEAST 12
#define ROWS_TALL 30 /* screens from here on have room for every row of the strip */

static const int64_t zooms_ns[] = {0, HOUR_NS, 10 * NS_PER_MINUTE};
#define ZOOMS ((int)(sizeof(zooms_ns) / sizeof(zooms_ns[0])))

/* A character of a row, what it means, and how much that matters. */
struct sign {
    char letter;
    enum severity severity;
    const char *word;
};

static const struct sign verdict_signs[] = {
    {'D', SEV_CRIT, "down"},       {'U', SEV_CRIT, "unreachable"}, {'P', SEV_CRIT, "partition"},
    {'F', SEV_CRIT, "flapping"},   {'s', SEV_WARN, "suspect"},     {'d', SEV_WARN, "degraded"},
    {'b', SEV_UNKNOWN, "blind"},   {'?', SEV_UNKNOWN, "unknown"},  {'.', SEV_OK, "OK"},
    {' ', SEV_OK, "not recorded"},
};
#define VERDICT_SIGNS (sizeof(verdict_signs) / sizeof(verdict_signs[0]))

static const struct sign event_signs[] = {
    {'X', SEV_INFO, "failover"}, {'W', SEV_INFO, "switchover"}, {'F', SEV_INFO, "fence"},
    {'P', SEV_INFO, "promote"},  {'D', SEV_INFO, "flip"},       {'U', SEV_INFO, "unfence"},
    {'B', SEV_INFO, "back"},     {'f', SEV_INFO, "fault"},      {'m', SEV_INFO, "mark"},
};
#define EVENT_SIGNS (sizeof(event_signs) / sizeof(event_signs[0]))

enum row_kind {
    ROW_VERDICT,
    ROW_ACTIONS, /* what was done, also by the lab */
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
    struct timeline_form form = {.label_cols = cols >= 30 ? 9 : 0,
                                 .legend_cols = cols >= LAYOUT_WIDE_COLS ? 22
                                                : cols >= 60             ? 12
                                                                         : 0};

    form.columns = cols - form.label_cols - form.legend_cols - 1;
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

    return round_step(steps_s, sizeof(steps_s) / sizeof(steps_s[0]), least_ns);
}

/* Times that stand under the columns are round ones of the clock. */
static int64_t tick_step(int64_t least_ns)
{
    static const int steps_s[] = {10,  15,   30,   60,   120,   300,   600,
                                  900, 1800, 3600, 7200, 10800, 21600, 43200};

    return round_step(steps_s, sizeof(steps_s) / sizeof(steps_s[0]), least_ns);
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
        /* Half a window at a time: the place stays in the middle half, and little moves. */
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

static const struct sign *verdict_sign(const struct ui_replay_column *column)
{
    static const char letters[] = {
        [VERDICT_OK] = '.',       [VERDICT_DEGRADED] = 'd',  [VERDICT_SUSPECT] = 's',
        [VERDICT_FLAPPING] = 'F', [VERDICT_PARTITION] = 'P', [VERDICT_UNREACHABLE] = 'U',
        [VERDICT_DOWN] = 'D',     [VERDICT_BLIND] = 'b',     [VERDICT_UNKNOWN] = '?',
    };
    char letter = !column->is_recorded                ? ' '
                  : column->verdict < sizeof(letters) ? letters[column->verdict]
                                                      : '?';

    for (size_t i = 0; i < VERDICT_SIGNS; i++) {
        if (verdict_signs[i].letter == letter) {
            return &verdict_signs[i];
        }
    }
    return &verdict_signs[VERDICT_SIGNS - 1];
}

/* How many digits the loss has: 0 nothing, 4 thousands. */
static char loss_digit(int64_t loss)
{
    char digit = '0';

    for (; loss > 0 && digit < '9'; loss /= 10) {
        digit++;
    }
    return digit;
}

/* The character of a column in a row, and the role that it is drawn in. */
static char column_sign(enum row_kind kind, const struct ui_replay_column *column,
                        enum theme_role *role)
{
    char done = column->action != 0 ? column->action : column->has_fault ? 'f' : '.';
    char mark = column->has_mark ? 'm' : '.';
    char sign = ' ';

    *role = ROLE_DIM;
    if (!column->is_recorded) {
        return ' ';
    }
    if (kind == ROW_VERDICT) {
        enum severity severity = verdict_sign(column)->severity;
        *role = severity == SEV_OK ? ROLE_TEXT : role_of_severity(severity);
        return verdict_sign(column)->letter;
    }
    if (kind == ROW_LOSS) {
        *role = column->loss < 0 ? ROLE_UNKNOWN : column->loss > 0 ? ROLE_TEXT : ROLE_DIM;
        return !column->has_loss ? ' ' : column->loss < 0 ? '?' : loss_digit(column->loss);
    }
    sign = kind == ROW_ACTIONS ? done : kind == ROW_MARKS ? mark : done != '.' ? done : mark;
    *role = sign == '.' ? ROLE_DIM : ROLE_TITLE;
    return sign;
}

static int help_signs(const struct area *area, int y, const char *label, const struct sign *signs,
                      size_t count)
{
    struct line line = line_begin(area, y++);

    line_to(&line, 2);
    line_field(&line, ROLE_KEY, 8, label);
    for (size_t i = 0; i < count; i++) {
        int cols = (int)strlen(signs[i].word) + 4;
        if (line_left(&line) < cols) {
            line = line_begin(area, y++);
            line_to(&line, 10);
        }
        line_printf(&line, ROLE_TEXT, " %c %s", signs[i].letter, signs[i].word);
        line.at++;
    }
    return y;
}

int timeline_help(const struct area *area, int y)
{
    struct line line = line_begin(area, y++);

    line_to(&line, 1);
    line_put(&line, ROLE_TITLE, "TIMELINE");
    line_put(&line, ROLE_DIM, "  each character is a span of time, the worst of it");
    y = help_signs(area, y, "verdict", verdict_signs, VERDICT_SIGNS - 1);
    y = help_signs(area, y, "actions", event_signs, EVENT_SIGNS);
    line = line_begin(area, y++);
    line_to(&line, 2);
    line_field(&line, ROLE_KEY, 9, "loss");
    line_put(&line, ROLE_TEXT, "how many digits it had at most: 4 is 1,000 to 9,999; ? unknown");
    line = line_begin(area, y++);
    line_to(&line, 2);
    line_field(&line, ROLE_KEY, 9, "blank");
    line_put(&line, ROLE_TEXT, "nothing was recorded");
    return y + 1;
}

/* Name what is there, what matters most first, as much as fits. */
static void draw_legend(struct line *line, const struct sign *signs, size_t count,
                        const bool *is_there)
{
    int end = line->area.cols;

    for (size_t i = 0; i < count; i++) {
        char text[32];
        if (!is_there[i]) {
            continue;
        }
        (void)snprintf(text, sizeof(text), "%c %s", signs[i].letter, signs[i].word);
        if (line->at + (int)strlen(text) > end) {
            return;
        }
        line_put(line, ROLE_DIM, text);
        line->at += 2;
    }
}

static void draw_loss_legend(const struct ui_replay *replay, struct line *line)
{
    static const char *const words[] = {"none", "1+",    "10+",     "100+",     "1,000+",
                                        "10k+", "100k+", "1,000k+", "10,000k+", "much"};
    int most = -1;
    bool is_unknown = false;

    for (size_t i = 0; i < replay->column_count; i++) {
        const struct ui_replay_column *column = &replay->columns[i];
        int digit = column->has_loss && column->loss >= 0 ? loss_digit(column->loss) - '0' : -1;
        most = digit > most ? digit : most;
        is_unknown = is_unknown || (column->has_loss && column->loss < 0);
    }
    if (most >= 0) {
        line_printf(line, ROLE_DIM, "%d %s  ", most, words[most]);
    }
    if (is_unknown && line_left(line) >= 9) {
        line_put(line, ROLE_DIM, "? unknown");
    } else if (most < 0 && !is_unknown) {
        line_put(line, ROLE_DIM, "not known yet");
    }
}

static void draw_row(const struct screen *screen, const struct area *area, int y,
                     enum row_kind kind, const char *label)
{
    struct timeline_form form = timeline_form(area->cols);
    const struct ui_replay *replay = screen->replay;
    struct line line = line_begin(area, y);
    bool is_verdict[VERDICT_SIGNS] = {false};
    bool is_event[EVENT_SIGNS] = {false};

    if (form.label_cols > 0) {
        line_to(&line, 1);
        line_put(&line, ROLE_HEAD, label);
    }
    for (size_t i = 0; i < replay->column_count && (int)i < form.columns; i++) {
        enum theme_role role;
        char text[2] = {column_sign(kind, &replay->columns[i], &role), '\0'};
        (void)area_put(area, form.label_cols + (int)i, y, role, 0, text);
        is_verdict[verdict_sign(&replay->columns[i]) - verdict_signs] = true;
        for (size_t k = 0; k < EVENT_SIGNS; k++) {
            is_event[k] = is_event[k] || event_signs[k].letter == text[0];
        }
    }
    if (replay->column_count == 0) {
        line_to(&line, form.label_cols);
        line_put(&line, ROLE_DIM, kind == ROW_VERDICT ? "reading the recording" : "");
    }
    if (form.legend_cols == 0) {
        return;
    }
    line = line_begin(area, y);
    line.at = area->cols - form.legend_cols + 1;
    if (kind == ROW_LOSS) {
        draw_loss_legend(replay, &line);
    } else if (kind == ROW_VERDICT) {
        is_verdict[VERDICT_SIGNS - 1] = false;
        draw_legend(&line, verdict_signs, VERDICT_SIGNS, is_verdict);
    } else {
        draw_legend(&line, event_signs, EVENT_SIGNS, is_event);
    }
}

/* The wall clock at a place of the recording, as far as the clock was not stepped. */
static int64_t at_of(const struct screen *screen, int64_t offset_ns)
{
    return model_at_ns(screen->model) + offset_ns - screen->replay->position_ns;
}

/* Times under the columns, at round ones, and where one stands. */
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
            continue; /* the cursor says it */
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
    if (form.legend_cols > 0) {
        line = line_begin(area, y);
        line.at = area->cols - form.legend_cols + 1;
        (void)time_print_clock(clock, model_at_ns(screen->model));
        line_printf(&line, ROLE_DIM, "^ %s", clock);
    }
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
    char step[DURATION_TEXT_BYTES];
    char hint[48] = "";

    end_ns = end_ns > screen->replay->length_ns ? screen->replay->length_ns : end_ns;
    (void)time_print_clock(first, at_of(screen, window->from_ns));
    (void)time_print_clock(last, at_of(screen, end_ns));
    (void)duration_print_lag(step, window->step_ns);
    line_rule_to(&line, 2);
    line_to(&line, 3);
    line_put(&line, ROLE_TITLE, "TIMELINE");
    line_printf(&line, ROLE_HEAD, "  %s .. %s", first, last);
    if (area->cols >= 60) {
        int64_t seconds = window->step_ns / NS_PER_S;
        bool is_minutes = seconds % 60 == 0;
        line_printf(&line, ROLE_HEAD, "  1 char = %lld %s",
                    (long long)(is_minutes ? seconds / 60 : seconds), is_minutes ? "min" : "s");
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
                {ROW_LOSS, "loss"},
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
