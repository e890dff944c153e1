/*
 * wall_foot.c - the lower part of the wallboard: actions, who is on call, the recording, the last
 * changes of state, the legend; and the help.
 *
 * Rules: nothing can be acted from here, so that the help is short. What nothing feeds says so ("?").
 * See:   the screens in tests/golden/ui
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#include "ui/widgets/top.h"
#include "wall.h"

#define CHANGES_MOST 3
#define ABREAST_COLS 20 /* less of a change is not worth showing */
#define CHANGE_GAP 5

static const char *on_call_of(const struct wall *wall)
{
    const char *on_call = wall->screen->top->on_call;

    return on_call == NULL || on_call[0] == '\0' ? "?" : on_call;
}

/* "OFF", "ON since 03:00:01Z", "FAILING". Returns its role. */
static enum theme_role recording_text(const struct wall *wall, char *out, size_t out_bytes)
{
    struct recorder_view recorder;
    char clock[DURATION_TEXT_BYTES];

    view_recorder(wall->screen->model, &recorder);
    const char *word = name_of(&names_recorder_health, recorder.health);
    if (recorder.health == RECORDER_ON && recorder.for_ns < 86400 * NS_PER_S) {
        (void)time_print_clock(clock, recorder.since_at_ns);
        (void)snprintf(out, out_bytes, "%s since %s", word, clock);
    } else {
        text_copy(out, out_bytes, word);
    }
    return recorder.health == RECORDER_FAILING ? ROLE_WARN : ROLE_TEXT;
}

/* Who acts; while nobody does, what was done last. True: somebody does. */
static bool draw_runs(const struct wall *wall, struct line *line)
{
    const struct model *model = wall->screen->model;
    bool is_one_row = wall->layout.rows[BAND_ACTIONS] == 1;
    struct acting_view acting;
    char text[SEGMENT_BYTES];
    char last[SEGMENT_BYTES];

    view_acting(model, &acting);
    enum theme_role role = acting_text(model, false, text, sizeof(text));
    enum theme_role last_role = last_run_text(model, false, last, sizeof(last));
    bool has_last = acting.text[0] == '\0' && last[0] != '\0' && !is_one_row;
    bool is_narrow = has_last || (is_one_row && !acting.is_acting);
    line_words(line, role, is_narrow ? 20 : line_left(line) - 1, text);
    if (has_last) {
        line_to(line, 38);
        line_put(line, ROLE_HEAD, "LAST ");
        line_words(line, last_role, line_left(line) - 1, last);
    }
    return acting.is_acting;
}

static void draw_wide_actions(const struct wall *wall, const struct area *area)
{
    struct line line = line_begin(area, 0);
    char text[64];
    enum theme_role role = recording_text(wall, text, sizeof(text));

    line_to(&line, 3);
    line_put(&line, ROLE_HEAD, "ACTIONS");
    line_to(&line, 16);
    if (draw_runs(wall, &line) && area->rows == 1) {
        return; /* who acts is worth more than who is on call */
    }
    line = line_begin(area, area->rows - 1);
    if (area->rows > 1) {
        line_to(&line, 3);
        line_put(&line, ROLE_HEAD, "ON CALL");
        line_to(&line, 16);
    } else {
        line_to(&line, 38);
        line_put(&line, ROLE_HEAD, "ON CALL ");
    }
    line_field(&line, ROLE_TITLE, 20, on_call_of(wall));
    line_to(&line, area->rows > 1 ? 38 : 70);
    line_put(&line, ROLE_HEAD, "RECORDING ");
    line_put(&line, role, text);
    role = observer_text(wall->screen->model, text, sizeof(text));
    line_to(&line, area->rows > 1 ? 74 : 102);
    line_put(&line, ROLE_HEAD, "OBSERVER ");
    line_put(&line, role == ROLE_WARN ? role : ROLE_TEXT, text);
}

static void draw_actions(const struct wall *wall)
{
    struct area area = wall_area(wall, BAND_ACTIONS, -1);
    struct line line = line_begin(&area, 0);
    struct segment parts[5];
    char recording[64];
    char observer[64];
    char acting[SEGMENT_BYTES];
    char text[SEGMENT_BYTES + 8];

    if (wall->layout.is_wide) {
        draw_wide_actions(wall, &area);
        return;
    }
    enum theme_role role = acting_text(wall->screen->model, true, acting, sizeof(acting));
    (void)snprintf(text, sizeof(text), "ACTION %s", acting);
    segment_set(&parts[0], role, strcmp(acting, "none") == 0 ? 3 : 0, text);
    role = last_run_text(wall->screen->model, true, acting, sizeof(acting));
    (void)snprintf(text, sizeof(text), "last %s", acting);
    segment_set(&parts[1], role, 4, acting[0] != '\0' ? text : "");
    role = recording_text(wall, recording, sizeof(recording));
    (void)snprintf(text, sizeof(text), "REC %s", recording);
    segment_set(&parts[2], role, 2, text);
    (void)snprintf(text, sizeof(text), "on call %.60s", on_call_of(wall));
    segment_set(&parts[3], ROLE_TEXT, 1, text);
    line_to(&line, area.cols > 20 ? 1 : 0);
    role = observer_text(wall->screen->model, observer, sizeof(observer));
    (void)snprintf(text, sizeof(text), "OBS %s", observer);
    segment_set(&parts[4], role == ROLE_WARN ? role : ROLE_TEXT, role == ROLE_WARN ? 2 : 4, text);
    line_segments(&line, parts, 5, 3);
}

/* The words of a change: "rg1 SUSPECT -> DOWN"; the reason behind it goes when is_brief. */
static void change_words(const char *text, bool is_brief, char *out, size_t out_bytes)
{
    bool is_region = strncmp(text, "region ", 7) == 0;
    char *reason;

    text_copy(out, out_bytes, is_region ? text + 7 : text);
    reason = is_brief ? strstr(out, "  (") : NULL;
    if (reason != NULL) {
        *reason = '\0';
    }
}

/* "03:12:31Z !! rg1 SUSPECT -> DOWN", in at most cols; returns the columns that all of it takes. */
static int put_change(const struct wall *wall, struct line *line, size_t index, int cols,
                      bool is_brief)
{
    struct change_view change;
    char clock[DURATION_TEXT_BYTES];
    char words[UI_LINE_BYTES];
    int begin = line->at;

    view_change(wall->screen->model, index, &change);
    change_words(change.text, is_brief, words, sizeof(words));
    (void)time_print_clock(clock, change.at_ns);
    if (cols >= 28) {
        line_put(line, ROLE_DIM, clock);
        line->at++;
    }
    line_severity(line, change.severity);
    line->at++;
    int used = line->at - begin + grid_text_cols(words, line->area.grid->is_ascii);
    line_words(line, ROLE_TEXT, begin + (used < cols ? used : cols) - line->at, words);
    return used;
}

/* Of one server, mirror or step: many at once, and each told elsewhere on the board. */
static bool is_minor(const char *text)
{
    return strncmp(text, "server ", 7) == 0 || strncmp(text, "mirror ", 7) == 0 ||
           strncmp(text, "step ", 5) == 0;
}

/* The newest changes, of regions and links before those of servers and mirrors; newest first. */
static size_t pick_changes(const struct model *model, size_t out[CHANGES_MOST])
{
    size_t count = 0;
    size_t all = view_changes(model);
    struct change_view change;

    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < all && count < CHANGES_MOST; i++) {
            view_change(model, i, &change);
            if (is_minor(change.text) != (pass == 1)) {
                continue;
            }
            size_t at = count++;
            for (; at > 0 && out[at - 1] > i; at--) {
                out[at] = out[at - 1];
            }
            out[at] = i;
        }
    }
    return count;
}

static void draw_changes(const struct wall *wall)
{
    struct area area = wall_area(wall, BAND_CHANGES, -1);
    size_t shown[CHANGES_MOST];
    size_t count = pick_changes(wall->screen->model, shown);
    bool is_abreast = wall->layout.is_wide && area.rows == 1;
    int margin = wall->layout.is_wide ? 3 : area.cols > 20 ? 1 : 0;
    int at = margin;

    for (size_t i = 0; i < count; i++) {
        struct line line = line_begin(&area, is_abreast ? 0 : (int)i);
        line_to(&line, is_abreast ? at : margin);
        if (line_left(&line) >= (is_abreast ? ABREAST_COLS : 1)) {
            at += put_change(wall, &line, shown[i], line_left(&line) - 1, is_abreast) + CHANGE_GAP;
        }
    }
}

static void draw_legend(const struct wall *wall)
{
    struct area area = wall_area(wall, BAND_LEGEND, -1);
    bool is_wide = wall->layout.is_wide;
    struct line line = line_begin(&area, 0);
    char within[DURATION_TEXT_BYTES];
    char text[64];
    struct segment parts[6];

    (void)duration_print_age(within,
                             WALL_MISSES * wall->screen->session.interval_ns + NS_PER_S - 1);
    segment_set(&parts[0], ROLE_DIM, 5, is_wide ? "colour only repeats what the words say" : "");
    segment_set(&parts[1], ROLE_TEXT, 2, "!! act now");
    segment_set(&parts[2], ROLE_TEXT, 2, "! watch");
    segment_set(&parts[3], ROLE_TEXT, 2, is_wide ? "? we do not know" : "? unknown");
    (void)snprintf(text, sizeof(text), is_wide ? "OK / = checked within %s" : "OK checked <%s",
                   within);
    segment_set(&parts[4], ROLE_TEXT, 3, text);
    segment_set(&parts[5], ROLE_DIM, 4, is_wide ? "" : "? help  q quit");
    line_to(&line, area.cols > 20 ? 1 : 0);
    line_segments(&line, parts, 6, is_wide ? 5 : 3);
}

void wall_draw_foot(const struct wall *wall)
{
    draw_actions(wall);
    draw_changes(wall);
    draw_legend(wall);
}

void wall_draw_help(const struct wall *wall)
{
    static const char *const lines[] = {
        "WALLBOARD: it only reads, with the login `view` and no other",
        "",
        "q  Ctrl-C   leave",
        "?           this help, and away again",
        "t           the next theme",
        "",
        "!!  act now: DOWN, PARTITION, UNREACHABLE, FLAPPING",
        "!   watch: DEGRADED, SUSPECT",
        "??  we do not know: BLIND is our own link, UNKNOWN too few samples",
        "OK  checked: its servers answer and no witness disagrees",
        "",
        "The heartbeat moves only when the answer of a server was taken in. After three",
        "intervals without any the headline is NO DATA, and every number a question mark.",
    };
    int top = wall->layout.y[BAND_DETAIL] + wall->layout.rows[BAND_DETAIL];
    const struct area *root = &wall->screen->root;
    struct area area = area_part(root, 0, top, root->cols, root->rows - top);

    area_fill(&area, 0, 0, area.cols, area.rows, ROLE_TEXT);
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        struct line line = line_begin(&area, (int)i + (area.rows > 15 ? 1 : 0));
        line_to(&line, wall->layout.is_wide ? 3 : area.cols > 20 ? 1 : 0);
        line_field(&line, i == 0 ? ROLE_TITLE : ROLE_TEXT, line_left(&line), lines[i]);
    }
}
