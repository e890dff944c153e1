/*
 * panel_events.c - changes of state, newest first.
 *
 * The main page folds consecutive similar events into one row, and so a healthy start; the log page has every event.
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#include "ui/advice/sentence_fit.h"
#include "ui/view/filter.h"
#include "ui/widgets/screen.h"

#define FOLD_NS (3 * NS_PER_S)  /* events further apart are not folded */
#define START_NS (3 * NS_PER_S) /* in which a process first sees each server, link and mirror */
#define WRAP_ROWS_LEAST 6       /* of a panel that wraps long texts */

/* Not gateway failures, where both ends matter. */
static bool can_fold(const struct change_view *change)
{
    return change->state != NULL &&
           (change->topic != TOPIC_GATEWAY_STATE || change->severity == SEV_OK);
}

/* What follows the name in "stream NAME ..."; NULL for any other event. */
static const char *after_stream(const struct change_view *change)
{
    static const char start[] = "stream ";
    return strncmp(change->text, start, sizeof(start) - 1) == 0
               ? strchr(change->text + sizeof(start) - 1, ' ')
               : NULL;
}

static bool is_similar(const struct change_view *first, const struct change_view *other)
{
    if (first->at_ns - other->at_ns > FOLD_NS) {
        return false;
    }
    if (after_stream(first) != NULL) {
        return first->severity == other->severity &&
               text_equal(after_stream(first), after_stream(other));
    }
    return can_fold(first) && can_fold(other) && other->topic == first->topic &&
           other->region == first->region && strcmp(other->state, first->state) == 0;
}

/* Fold the event at index and the similar ones before `end` into one text. Returns their number. */
static size_t fold(const struct model *model, size_t index, size_t end, char *out, size_t out_bytes)
{
    static const char *const nouns[TOPICS] = {[TOPIC_SERVER_STATE] = "servers",
                                              [TOPIC_MIRROR_STATE] = "mirrors",
                                              [TOPIC_GATEWAY_STATE] = "gateways",
                                              [TOPIC_WRITE_STATE] = "write probes:"};
    struct change_view first, other;
    size_t count = 1;
    view_change(model, index, &first);
    text_copy(out, out_bytes, first.text);
    for (; index + count < end; count++) {
        view_change(model, index + count, &other);
        if (!is_similar(&first, &other)) {
            break;
        }
    }
    if (count > 1 && after_stream(&first) != NULL) {
        (void)snprintf(out, out_bytes, "%.200s (and %zu more)", first.text, count - 1);
    } else if (count > 1) {
        (void)snprintf(out, out_bytes, "%.200s%s%zu %s %.200s",
                       first.region != NULL ? first.region : "", first.region != NULL ? ": " : "",
                       count, nouns[first.topic], first.state);
    }
    return count;
}

static bool is_of_operator(const struct change_view *change)
{
    return change->topic == TOPIC_STEP || strncmp(change->text, "mark", strlen("mark")) == 0 ||
           strncmp(change->text, "lab fault ", strlen("lab fault ")) == 0 ||
           strstr(change->text, " is DONE") != NULL;
}

/* How many of the oldest events only say that the process has started and found nothing wrong. */
static size_t count_start(const struct model *model)
{
    size_t count = view_changes(model), folded = 0;
    struct change_view oldest, change;

    if (count == 0 || model_lines(model) > count) { /* the log no longer has the start */
        return 0;
    }
    view_change(model, count - 1, &oldest);
    for (; folded < count; folded++) {
        view_change(model, count - 1 - folded, &change);
        if (change.severity > SEV_INFO || change.at_ns - oldest.at_ns > START_NS ||
            is_of_operator(&change)) {
            break;
        }
    }
    return folded > 1 ? folded : 0;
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

/* A long name must not push the new state off the line. */
static void put_text(struct line *line, const char *text)
{
    char fitted[SEGMENT_BYTES];

    text_copy(fitted, sizeof(fitted), text);
    sentence_fit(&line->area, fitted, line_left(line));
    line_words(line, ROLE_TEXT, line_left(line), fitted);
}

static void draw_start(const struct screen *screen, const struct area *area, int y, size_t folded)
{
    struct change_view change;

    view_change(screen->model, view_changes(screen->model) - 1, &change);
    change.severity = SEV_INFO;
    struct line line = event_begin(area, y, &change);
    line_printf(&line, ROLE_DIM, "started; the log has %zu routine events from the start", folded);
}

static int events_want(const struct screen *screen, int cols)
{
    size_t count = view_changes(screen->model) - count_start(screen->model);

    (void)cols;
    return (screen->layout.is_tight ? 0 : 1) + (count < 2 ? 3 : count > 39 ? 40 : (int)count + 1);
}

static void events_draw(const struct screen *screen, const struct area *area)
{
    size_t folded = count_start(screen->model);
    size_t count = view_changes(screen->model) - folded;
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
        i += fold(screen->model, i, count, text, sizeof(text));
        struct line line = event_begin(area, y, &change);
        if (area->rows >= WRAP_ROWS_LEAST && y + 1 < area->rows) {
            y = line_wrapped(area, y, line.at, ROLE_TEXT, text, &line);
        } else {
            put_text(&line, text);
            y++;
        }
    }
    if (folded > 0 && y < area->rows) {
        draw_start(screen, area, y, folded);
    } else if (count == 0 && y < area->rows) {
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
    struct change_view change;
    int row = y;

    for (size_t i = 0; i < count; i++) {
        view_change(screen->model, i, &change);
        const struct filter_row fields = {.name = change.text,
                                          .state = name_of(&names_severity, change.severity),
                                          .others = {change.region}};
        if (!filter_matches(state_filter(screen->state), &fields)) {
            continue;
        }
        if (row >= 0 && row < body->rows) {
            struct line line = event_begin(body, row, &change);
            put_text(&line, change.text);
        }
        row++;
    }
    if (row == y && count > 0) {
        struct line line = line_begin(body, 0);
        line_put(&line, ROLE_UNKNOWN, " No event matches the filter.");
    }
    return row;
}

const struct page page_log = {
    .name = "log",
    .help = "page: every change of state",
    .key = "L",
    .key_rank = 7,
    .title = "LOG  every change of state, newest first",
    .filter_hint = "text, region, warn or crit",
    .draw = log_draw,
};
