/*
 * panel_events.c - changes of state, newest first.
 *
 * The main page folds consecutive similar events into one row; the log page has every event.
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#include "ui/widgets/screen.h"

#define FOLD_NS (3 * NS_PER_S) /* events further apart are not folded */
#define WRAP_ROWS_LEAST 6      /* of a panel that wraps long texts */

/* Not gateway failures, where both ends matter. */
static bool can_fold(const struct change_view *change)
{
    return change->state != NULL &&
           (change->topic != TOPIC_GATEWAY_STATE || change->severity == SEV_OK);
}

/* Fold the event at index and the similar ones after it into one text. Returns their number. */
static size_t fold(const struct model *model, size_t index, char *out, size_t out_bytes)
{
    static const char *const nouns[TOPICS] = {[TOPIC_SERVER_STATE] = "servers",
                                              [TOPIC_MIRROR_STATE] = "mirrors",
                                              [TOPIC_GATEWAY_STATE] = "gateways",
                                              [TOPIC_WRITE_STATE] = "write probes:"};
    struct change_view first, other;
    size_t count = 1;
    view_change(model, index, &first);
    text_copy(out, out_bytes, first.text);
    for (; can_fold(&first) && index + count < view_changes(model); count++) {
        view_change(model, index + count, &other);
        if (first.at_ns - other.at_ns > FOLD_NS || !can_fold(&other) ||
            other.topic != first.topic || other.region != first.region ||
            strcmp(other.state, first.state) != 0) {
            break;
        }
    }
    if (count > 1) {
        (void)snprintf(out, out_bytes, "%.200s%s%zu %s %.200s",
                       first.region != NULL ? first.region : "", first.region != NULL ? ": " : "",
                       count, nouns[first.topic], first.state);
    }
    return count;
}

/* Time and severity; the text follows. */
static struct line event_begin(const struct area *area, int y, const struct change_view *change)
{
    static const char *const words[] = {[SEV_OK] = "OK",
                                        [SEV_INFO] = "",
                                        [SEV_UNKNOWN] = "?",
                                        [SEV_WARN] = "WARN",
                                        [SEV_CRIT] = "CRIT"};
    struct line line = line_begin(area, y);
    char clock[DURATION_TEXT_BYTES];
    int gap = area->cols >= LAYOUT_WIDE_COLS ? 2 : 1;

    (void)time_print_clock(clock, change->at_ns);
    line_to(&line, 1);
    line_put(&line, ROLE_DIM, clock);
    line.at += gap;
    line_field(&line, role_of_severity(change->severity), 4 + gap,
               change->severity <= SEV_CRIT ? words[change->severity] : "?");
    return line;
}

static int events_want(const struct screen *screen, int cols)
{
    size_t count = view_changes(screen->model);

    (void)cols;
    return (screen->layout.is_tight ? 0 : 1) + (count < 5 ? 5 : count > 40 ? 40 : (int)count);
}

static void events_draw(const struct screen *screen, const struct area *area)
{
    size_t count = view_changes(screen->model);
    struct change_view change;
    int y = 0;

    if (area->rows > 1) {
        struct line line = header_begin(screen, area, PANEL_EVENTS, "EVENTS");
        char hint[32];
        key_label(screen, ACTION_LOG, "log", hint, sizeof(hint));
        header_end(&line, hint);
        y = 1;
    }
    for (size_t i = 0; i < count && y < area->rows;) {
        char text[UI_LINE_BYTES];
        view_change(screen->model, i, &change);
        i += fold(screen->model, i, text, sizeof(text));
        struct line line = event_begin(area, y, &change);
        if (area->rows >= WRAP_ROWS_LEAST && y + 1 < area->rows) {
            y = line_wrapped(area, y, line.at, ROLE_TEXT, text, &line);
        } else {
            line_words(&line, ROLE_TEXT, line_left(&line), text);
            y++;
        }
    }
    if (count == 0 && y < area->rows) {
        struct line line = line_begin(area, y);
        line_put(&line, ROLE_DIM, " no events yet");
    }
}

const struct panel panel_events = {
    .name = "events",
    .takes_spare_rows = true,
    .shrink[SHAPE_WIDE] = {{10, 6}, {30, 4}, {60, 2}, {100, 0}},
    .shrink[SHAPE_NARROW] = {{20, 3}, {50, 2}, {90, 1}, {120, 0}},
    .shrink[SHAPE_TIGHT] = {{30, 1}, {60, 0}},
    .want = events_want,
    .draw = events_draw,
    .no_rows_hint = "ENTER opens the full log",
    .page = PAGE_LOG,
};

static int log_draw(const struct screen *screen, const struct area *body, int y)
{
    size_t count = view_changes(screen->model);
    size_t first = (size_t)-y;
    struct change_view change;

    for (int row = 0; row < body->rows && first + (size_t)row < count; row++) {
        view_change(screen->model, first + (size_t)row, &change);
        struct line line = event_begin(body, row, &change);
        line_words(&line, ROLE_TEXT, line_left(&line), change.text);
    }
    return y + (int)count;
}

const struct page page_log = {
    .name = "log",
    .help = "page: every change of state",
    .key = "L",
    .key_rank = 7,
    .title = "LOG  every change of state, newest first",
    .draw = log_draw,
};
