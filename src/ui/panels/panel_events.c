/*
 * panel_events.c - changes of state, newest first.
 *
 * A run's steps and intended effects fold under its first line, until the log page unfolds or filters them. The main
 * page also joins consecutive similar events into one row, and so a healthy start.
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/model/log_parts.h"

#include "ui/advice/sentence_fit.h"
#include "ui/view/filter.h"
#include "ui/widgets/screen.h"

#define FOLD_NS (3 * NS_PER_S)  /* events further apart are not folded */
#define START_NS (3 * NS_PER_S) /* in which a process first sees each server, link and mirror */
#define RUNS_MOST 32            /* the lines of older runs stay unfolded */
#define EVENT_BYTES 1024
#define WRAP_ROWS_LEAST 6 /* of a panel that wraps long texts */

/* ---- what folds under a run's line ---- */

struct run_fold {
    uint32_t run, hidden, dropped;
    size_t
        index; /* of the line that it is drawn below: the run's own, or else the oldest that it hides */
    bool has_line;
};

struct run_folds {
    struct run_fold rows[RUNS_MOST];
    size_t count;
};

static struct run_fold *find_fold(struct run_folds *folds, uint32_t run)
{
    for (size_t i = 0; i < folds->count; i++) {
        if (folds->rows[i].run == run) {
            return &folds->rows[i];
        }
    }
    return NULL;
}

static void count_folds(const struct model *model, struct run_folds *out)
{
    struct change_view change;

    out->count = 0;
    for (size_t i = 0; i < view_changes(model); i++) {
        view_change(model, i, &change);
        struct run_fold *fold = change.run != 0 ? find_fold(out, change.run) : NULL;
        if (change.run != 0 && fold == NULL && out->count < RUNS_MOST) {
            fold = &out->rows[out->count++];
            *fold = (struct run_fold){.run = change.run};
        }
        if (fold == NULL) {
            continue;
        }
        fold->index = fold->has_line ? fold->index : i;
        fold->has_line = fold->has_line || !change.is_intended;
        fold->hidden += change.is_intended ? 1 : 0;
        fold->dropped += change.dropped;
    }
}

static bool is_hidden(struct run_folds *folds, const struct change_view *change)
{
    return change->is_intended && find_fold(folds, change->run) != NULL;
}

/* Only the log page has these. What they mean for a region is in its verdict's line. */
static bool is_minor(const struct change_view *change)
{
    return change->topic == TOPIC_WRITE_STATE || change->topic == TOPIC_ROUTINE;
}

/* The fold whose row follows this line; NULL none. */
static const struct run_fold *fold_below(struct run_folds *folds, const struct change_view *change,
                                         size_t index)
{
    const struct run_fold *fold = find_fold(folds, change->run);
    return fold != NULL && fold->index == index && fold->hidden + fold->dropped > 0 ? fold : NULL;
}

/* ---- an event of several lines ---- */

/*
 * Read the event whose last line is at index into *out, whose text is then in `text`. Returns the index of
 * its first line.
 */
static size_t read_event(const struct model *model, size_t index, struct change_view *out,
                         char text[EVENT_BYTES])
{
    struct change_view part;
    size_t first = index;

    view_change(model, first, out);
    while (strstr(out->text, LOG_CONTINUED) != NULL && first + 1 < view_changes(model)) {
        view_change(model, first + 1, &part);
        if (part.number + 1 != out->number || part.at_ns != out->at_ns) {
            break; /* the log no longer has the start */
        }
        *out = part;
        first++;
    }
    text_copy(text, EVENT_BYTES, out->text);
    for (size_t i = first; i > index; i--) {
        size_t used = strlen(text);
        bool has_joint = used > 0 && strchr(":;", text[used - 1]) != NULL;
        view_change(model, i - 1, &part);
        const char *rest = strstr(part.text, LOG_CONTINUED);
        text_copy(text + used, EVENT_BYTES - used, has_joint ? " " : "; ");
        used = strlen(text);
        text_copy(text + used, EVENT_BYTES - used,
                  rest != NULL ? rest + strlen(LOG_CONTINUED) : "");
    }
    out->text = text;
    return first;
}

/* ---- similar events ---- */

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
    if (first->at_ns - other->at_ns > FOLD_NS || other->run != 0) {
        return false;
    }
    if (after_stream(first) != NULL) {
        return first->severity == other->severity &&
               text_equal(after_stream(first), after_stream(other));
    }
    return can_fold(first) && can_fold(other) && other->topic == first->topic &&
           other->region == first->region && strcmp(other->state, first->state) == 0;
}

/* Join the event at index and the similar ones before `end` into one text. Returns their number. */
static size_t join_similar(const struct model *model, size_t index, size_t end, char *out,
                           size_t out_bytes)
{
    static const char *const nouns[TOPICS] = {[TOPIC_SERVER_STATE] = "servers",
                                              [TOPIC_MIRROR_STATE] = "mirrors",
                                              [TOPIC_GATEWAY_STATE] = "gateways"};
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
    return change->topic == TOPIC_STEP || log_is_by_hand(change->text) ||
           log_is_run_done(change->text);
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
        if (change.severity > SEV_UNKNOWN || change.at_ns - oldest.at_ns > START_NS ||
            change.run != 0 || is_of_operator(&change)) {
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
    line_field(&line, change->is_intended ? ROLE_DIM : role_of_severity(change->severity), 4 + gap,
               change->is_intended            ? "run"
               : change->severity <= SEV_CRIT ? words[change->severity]
                                              : "?");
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

static void draw_fold(const struct area *area, int y, const struct run_fold *fold,
                      const struct change_view *change, const char *hint)
{
    struct change_view plain = {.at_ns = change->at_ns, .severity = SEV_INFO};
    struct line line = event_begin(area, y, &plain);
    uint32_t count = fold->hidden + fold->dropped;

    line_printf(&line, ROLE_DIM, "+ %u line%s of %s steps and their intended effects  %s", count,
                count == 1 ? "" : "s", fold->has_line ? "its" : "a run's", hint);
}

static int events_want(const struct screen *screen, int)
{
    size_t count = view_changes(screen->model) - count_start(screen->model);
    struct run_folds folds;

    count_folds(screen->model, &folds);
    for (size_t i = 0; i < folds.count; i++) {
        count -= folds.rows[i].hidden > 0 ? folds.rows[i].hidden - 1 : 0;
    }
    return (screen->layout.is_tight ? 0 : 1) + (count < 2 ? 3 : count > 39 ? 40 : (int)count + 1);
}

/* Returns the row after it. */
static int draw_event(const struct area *area, int y, const struct change_view *change,
                      const char *text)
{
    struct line line = event_begin(area, y, change);

    if (area->rows >= WRAP_ROWS_LEAST && y + 1 < area->rows) {
        return line_wrapped(area, y, line.at, ROLE_TEXT, text, &line);
    }
    put_text(&line, text);
    return y + 1;
}

static void events_draw(const struct screen *screen, const struct area *area)
{
    size_t folded = count_start(screen->model);
    size_t count = view_changes(screen->model) - folded;
    struct change_view change;
    struct run_folds folds;
    int y = 0;

    count_folds(screen->model, &folds);
    if (area->rows > 1) {
        struct line line = header_begin(screen, area, PANEL_EVENTS, "EVENTS");
        char hint[32];
        key_label(screen, ACTION_LOG, "log", hint, sizeof(hint));
        header_end(&line, hint);
        y = 1;
    }
    for (size_t i = 0; i < count && y < area->rows;) {
        char text[EVENT_BYTES];
        size_t first = read_event(screen->model, i, &change, text);
        const struct run_fold *below = fold_below(&folds, &change, first);
        bool is_shown = !is_hidden(&folds, &change) && !is_minor(&change);
        i = is_shown && first == i ? i + join_similar(screen->model, i, count, text, sizeof(text))
                                   : first + 1;
        y = is_shown ? draw_event(area, y, &change, text) : y;
        if (below != NULL && y < area->rows) {
            draw_fold(area, y++, below, &change, "");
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
    struct run_folds folds = {.count = 0};
    char hint[32];
    int row = y;

    if (!screen->state->is_log_unfolded && state_filter(screen->state)[0] == '\0') {
        count_folds(screen->model, &folds);
    }
    key_label(screen, ACTION_UNFOLD, "unfold", hint, sizeof(hint));
    for (size_t i = 0; i < count; i++) {
        char text[EVENT_BYTES];
        i = read_event(screen->model, i, &change, text);
        const struct filter_row fields = {.name = change.text,
                                          .state = name_of(&names_severity, change.severity),
                                          .others = {change.region}};
        if (!filter_matches(state_filter(screen->state), &fields)) {
            continue;
        }
        const struct run_fold *below = fold_below(&folds, &change, i);
        if (!is_hidden(&folds, &change)) {
            struct line line = event_begin(body, row, &change);
            if (change.state != NULL) { /* hundreds of these may follow each other */
                put_text(&line, text);
                row++;
            } else {
                row = line_wrapped(body, row, line.at, ROLE_TEXT, text, &line);
            }
        }
        if (below != NULL && row >= 0 && row < body->rows) {
            draw_fold(body, row, below, &change, hint);
        }
        row += below != NULL ? 1 : 0;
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
