/*
 * wall_foot.c - the bottom of the wallboard (runs, on-call, recording, changes, keys) and its help.
 *
 * See:   the screens in tests/golden/ui
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#include "ui/widgets/top.h"
#include "wall.h"

#define CHANGES_MOST 3
#define ABREAST_COLS 20 /* minimum width of a change shown beside others */
#define CHANGE_GAP 5

static const char *on_call_of(const struct wall *wall)
{
    const char *on_call = wall->screen->top->on_call;

    return on_call == NULL || on_call[0] == '\0' ? "?" : on_call;
}

/* "OK", "SILENT 2m", or "not seen": there is none, or this wallboard cannot read its state. Returns its role. */
static enum theme_role observer_words(const struct wall *wall, char *out, size_t out_bytes)
{
    const struct observer_view *observer = &wall->facts.observer;

    if (observer->host == NULL) {
        bool is_none = observer->trouble != NULL || observer->state == OBSERVER_NONE;
        text_copy(out, out_bytes, is_none ? "not seen" : "unknown");
        return is_none ? ROLE_WARN : ROLE_UNKNOWN;
    }
    if (observer->severity == SEV_OK) {
        text_copy(out, out_bytes, "OK");
        return ROLE_OK;
    }
    return observer_text(wall->screen->model, out, out_bytes);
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

/* Draw the current run, or else the last one. Returns true if a run is in progress. */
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
    line_put(&line, ROLE_HEAD, "RUNNING");
    line_to(&line, 16);
    if (draw_runs(wall, &line) && area->rows == 1) {
        return; /* a run in progress outranks the on-call */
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
    role = observer_words(wall, text, sizeof(text));
    line_to(&line, area->rows > 1 ? 74 : 102);
    line_put(&line, ROLE_HEAD, "OBSERVER ");
    line_put(&line, role, text);
}

static void draw_actions(const struct wall *wall)
{
    struct area area = wall_area(wall, BAND_ACTIONS, -1);
    struct line line = line_begin(&area, 0);
    struct segment parts[5];
    char recording[64];
    char observer[64];
    char acting[SEGMENT_BYTES];
    char text[SEGMENT_BYTES + 16];

    if (wall->layout.is_wide) {
        draw_wide_actions(wall, &area);
        return;
    }
    enum theme_role role = acting_text(wall->screen->model, true, acting, sizeof(acting));
    (void)snprintf(text, sizeof(text), "running: %s", acting);
    segment_set(&parts[0], role, strcmp(acting, "none") == 0 ? 3 : 0, text);
    role = last_run_text(wall->screen->model, true, acting, sizeof(acting));
    (void)snprintf(text, sizeof(text), "last %s", acting);
    segment_set(&parts[1], role, 4, acting[0] != '\0' ? text : "");
    role = recording_text(wall, recording, sizeof(recording));
    (void)snprintf(text, sizeof(text), "recording %s", recording);
    segment_set(&parts[2], role, role == ROLE_WARN ? 2 : 5, text);
    (void)snprintf(text, sizeof(text), "on call %.60s", on_call_of(wall));
    segment_set(&parts[3], ROLE_TEXT, 1, text);
    line_to(&line, area.cols > 20 ? 1 : 0);
    role = observer_words(wall, observer, sizeof(observer));
    (void)snprintf(text, sizeof(text), "observer %s", observer);
    segment_set(&parts[4], role, role == ROLE_WARN ? 2 : 3, text);
    line_segments(&line, parts, 5, 3);
}

/* The text of a change: "rg1 SUSPECT -> DOWN". is_brief drops the reason in brackets. */
static void change_words(const struct change_view *change, bool is_brief, char *out,
                         size_t out_bytes)
{
    const char *name = change->topic == TOPIC_REGION ? strchr(change->text, ' ') : NULL;
    char *reason;

    text_copy(out, out_bytes, name != NULL ? name + 1 : change->text);
    reason = is_brief ? strstr(out, "  (") : NULL;
    if (reason != NULL) {
        *reason = '\0';
    }
}

/* "03:12:31Z rg1 SUSPECT -> DOWN", in at most cols; returns the columns that all of it takes. */
static int put_change(const struct wall *wall, struct line *line, size_t index, int cols,
                      bool is_brief)
{
    struct change_view change;
    char clock[DURATION_TEXT_BYTES];
    char words[UI_LINE_BYTES];
    int begin = line->at;

    view_change(wall->screen->model, index, &change);
    change_words(&change, is_brief, words, sizeof(words));
    (void)time_print_clock(clock, change.at_ns);
    if (cols >= 28) {
        line_put(line, ROLE_DIM, clock);
        line->at++;
    }
    int used = line->at - begin + grid_text_cols(words, line->area.grid->is_ascii);
    line_words(line, change.severity == SEV_INFO ? ROLE_TEXT : role_of_severity(change.severity),
               begin + (used < cols ? used : cols) - line->at, words);
    return used;
}

/* Changes of single servers, mirrors, steps or Kubernetes objects, which are shown elsewhere too. */
static bool is_minor(enum change_topic topic)
{
    return (topic >= TOPIC_SERVER && topic <= TOPIC_MIRROR_STATE) || topic == TOPIC_STEP ||
           topic == TOPIC_KUBERNETES;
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
            if (is_minor(change.topic) != (pass == 1)) {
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

static void draw_keys(const struct wall *wall)
{
    static const char *const keys[][2] = {{"?", " help   "}, {"t", " theme   "}, {"q", " quit"}};
    struct area area = wall_area(wall, BAND_KEYS, -1);
    struct line line = line_begin(&area, 0);

    line_to(&line, wall->layout.is_wide ? 3 : area.cols > 20 ? 1 : 0);
    for (size_t i = 0; i < ARRAY_COUNT(keys); i++) {
        line_put(&line, ROLE_KEY, keys[i][0]);
        line_put(&line, ROLE_DIM, keys[i][1]);
    }
    if (area.cols >= 72) {
        line_put(&line, ROLE_DIM, "     To act, open a console: farshore");
    }
}

void wall_draw_foot(const struct wall *wall)
{
    draw_actions(wall);
    draw_changes(wall);
    draw_keys(wall);
}

void wall_draw_help(const struct wall *wall)
{
    static const char *const lines[] = {
        "The wallboard is read-only: it uses only the `view` login.",
        "",
        "q, Ctrl-C   quit",
        "?           show or hide this help",
        "t           next theme",
        "",
        "DOWN, PARTITION, UNREACHABLE, FLAPPING   act now",
        "DEGRADED, SUSPECT                        watch",
        "BLIND      my connection is down; UNKNOWN: too few samples",
        "OK         the region's servers answer and no signal disagrees",
        "~123       last known value",
        "",
        "The heartbeat moves when a server answers. If it or the clock stops, the",
        "screen is stale. After 3 missed polls the headline is NO DATA.",
    };
    int top = wall->layout.y[BAND_DETAIL] + wall->layout.rows[BAND_DETAIL];
    const struct area *root = &wall->screen->root;
    struct area area = area_part(root, 0, top, root->cols, root->rows - top);

    area_fill(&area, 0, 0, area.cols, area.rows, ROLE_TEXT);
    for (size_t i = 0; i < ARRAY_COUNT(lines); i++) {
        struct line line = line_begin(&area, (int)i + (area.rows > 15 ? 1 : 0));
        line_to(&line, wall->layout.is_wide ? 3 : area.cols > 20 ? 1 : 0);
        line_field(&line, i == 0 ? ROLE_TITLE : ROLE_TEXT, line_left(&line), lines[i]);
    }
}
