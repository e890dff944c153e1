/*
 * replay.c - a screen's way through a recording.
 *
 * Why:   a file and the live console's own past are walked through by the same keys.
 * How:   a player stands at a place; each request moves it, or asks a second player about another
 *        place. What ui needs to draw is put together from the player, its index and the lists.
 * Rules: a move that fails leaves the place as it was and is said. Nothing here waits.
 * See:   replay.h; include/farshore/ui/replay_view.h; tests/unit/replay/test_replay.c
 */
#include "replay.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/version.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/moment.h"
#include "farshore/base/text.h"
#include "replay_difference.h"
#include "replay_impl.h"
#include "replay_strip.h"

#define SPEED_LEAST_PCT 25
#define FIRST_LOOK_NS (2 * NS_PER_S) /* before that a console knows nothing yet */
#define SPEED_MOST_PCT 6400
#define STEP_MOST_NS (86400 * NS_PER_S)

void past_say(const struct past *past, enum severity severity, const char *format, ...)
{
    char text[512];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    if (past->options.say != NULL) {
        past->options.say(past->options.context, severity, text);
    }
}

/* ---- open, close ---- */

static enum fs_status begin_at(struct past *past, const char *at, struct err *err)
{
    struct player_place first = player_first(past->player);
    struct player_place last = player_last(past->player);
    bool is_end = at == NULL && (past->options.is_followed || past->options.kind != UI_PAST_REPLAY);
    struct moment_range range = {first.at_ns, last.at_ns, first.at_ns};
    struct moment moment = {.is_offset = true, .ns = at == NULL ? FIRST_LOOK_NS : 0};

    if (is_end) {
        return player_seek(past->player, last.mono_ns, err);
    }
    if (at != NULL) {
        enum fs_status status = moment_parse(at, &range, &moment, err);
        if (status != ST_OK) {
            return status;
        }
    }
    /* -5m: before the end, as people count in logs. */
    int64_t from_ns = moment.ns < 0 ? last.mono_ns : first.mono_ns;
    return player_seek(
        past->player,
        moment.is_offset ? from_ns + moment.ns : player_mono_of(past->player, moment.ns), err);
}

/* By the wall clocks of who wrote and who reads. */
static int64_t age_of(int64_t at_ns)
{
    int64_t now_ns = clock_wall_ns();
    return at_ns < now_ns && at_ns > 0 ? now_ns - at_ns : 0;
}

enum fs_status past_open(const struct past_options *options, struct past **out, struct err *err)
{
    struct past *past = calloc(1, sizeof(*past));
    enum fs_status status;

    *out = NULL;
    if (past == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    past->options = *options;
    past->options.path = past->options.at = NULL;
    past->speed_pct = options->speed_pct == 0 ? 100 : options->speed_pct;
    past->is_at_end = options->is_followed && options->at == NULL;
    text_copy(past->path, sizeof(past->path), options->path);
    status = player_open(past->path, &past->player, err);
    if (status == ST_OK) {
        status = begin_at(past, options->at, err);
        past->quiet_ns = age_of(player_last(past->player).at_ns);
    }
    past_marks_begin(past);
    if (status != ST_OK) {
        past_close(past);
        return status;
    }
    *out = past;
    return ST_OK;
}

void past_close(struct past *past)
{
    if (past == NULL) {
        return;
    }
    past_find_end(past);
    past_operator_end(past);
    past_list_destroy(&past->list);
    marks_close(past->marks);
    player_close(past->player);
    free(past->columns);
    free(past);
}

const struct model *past_model(const struct past *past)
{
    return player_model(past->player);
}

/* ---- what the screen is told ---- */

static void fill_columns(struct past *past, const struct ui *ui, struct ui_past *out)
{
    struct ui_past_window window = ui_past_window(ui, out->position_ns, out->length_ns);
    uint64_t last_seq = player_last(past->player).seq;

    if (window.columns > past->capacity) {
        struct ui_past_column *columns =
            realloc(past->columns, window.columns * sizeof(*past->columns));
        if (columns == NULL) {
            return;
        }
        past->columns = columns;
        past->capacity = window.columns;
    }
    if (memcmp(&window, &past->window, sizeof(window)) != 0 || last_seq != past->window_seq) {
        past_strip_fill(player_recording(past->player), player_first(past->player).mono_ns, &window,
                        past->columns);
        past_mark_columns(past, &window);
        past->window = window;
        past->window_seq = last_seq;
    }
    out->columns = past->columns;
    out->column_count = window.columns;
}

/* "3 problems: torn tail of 212 bytes"; NULL nothing is to be said. */
static const char *health_text(struct past *past, enum severity *severity)
{
    const struct recording *recording = player_recording(past->player);
    size_t count = recording_problem_count(recording);
    const char *first = count == 0 ? NULL : recording_problem(recording, 0);
    const char *words = first == NULL ? "it is damaged" : first;

    *severity = count > 0 ? SEV_WARN : SEV_INFO;
    if (count == 0) {
        const char *version = recording_head(recording)->version;
        return !player_is_foreign(past->player)        ? NULL
               : text_equal(version, FARSHORE_VERSION) ? "by another build"
                                                       : "by another version";
    }
    if (count == 1) {
        text_copy(past->health, sizeof(past->health), words);
    } else {
        (void)snprintf(past->health, sizeof(past->health), "%zu problems: %s", count, words);
    }
    return past->health;
}

/* The timeline grows with what is live. */
static void look_for_more(struct past *past, const struct model *live)
{
    int64_t live_ns = live != NULL ? model_mono_ns(live) : 0;

    if (live_ns - past->followed_ns >= NS_PER_S) {
        (void)player_follow(past->player, NULL);
        past->followed_ns = live_ns;
    }
}

void past_show(struct past *past, struct ui *ui, const struct model *live)
{
    look_for_more(past, live);
    struct player_place first = player_first(past->player);
    struct player_place last = player_last(past->player);
    struct player_place place = player_place(past->player);
    const char *slash = strrchr(past->path, '/');
    int64_t end_ns = live != NULL ? model_mono_ns(live) : last.mono_ns;
    enum severity severity = SEV_OK;
    const char *health = health_text(past, &severity);
    bool is_quiet = past_is_quiet(past);
    struct ui_past shown = {
        .kind = past->options.kind,
        .model = past_model(past),
        .file = slash == NULL ? past->path : slash + 1,
        .health = health,
        .health_severity = severity,
        .is_playing = past->is_playing,
        .is_followed = past->is_at_end,
        .quiet_ns = is_quiet ? past->quiet_ns : 0,
        .is_abandoned = is_quiet && !recording_is_written(player_recording(past->player)),
        .speed_pct = past->speed_pct,
        .position_ns = place.mono_ns - first.mono_ns,
        .length_ns = (end_ns > place.mono_ns ? end_ns : place.mono_ns) - first.mono_ns,
        .first_at_ns = first.at_ns,
        .last_at_ns = last.at_ns,
        .live = live,
        .list = past->is_list_open ? &past->shown_list : NULL,
    };

    past->shown_list = past_list_view(&past->list);
    fill_columns(past, ui, &shown);
    if (past->is_operator_view) {
        shown.operator_ui = past_operator_show(past, &shown.operator_note);
    }
    ui_set_past(ui, &shown);
}

/* ---- moves ---- */

static int64_t clamp(int64_t value, int64_t least, int64_t most)
{
    return value < least ? least : value > most ? most : value;
}

/* Where a request leads to. */
static int64_t target_of(const struct past *past, const struct ui_past_request *request)
{
    struct player_place place = player_place(past->player);
    int64_t mono_ns = 0;

    if (!request->is_offset) {
        return player_mono_of(past->player, request->ns);
    }
    if (__builtin_add_overflow(place.mono_ns, request->ns, &mono_ns)) {
        mono_ns = request->ns < 0 ? INT64_MIN : INT64_MAX;
    }
    return mono_ns;
}

/* A step may lead into the file before, or the next one; "to the end" does not. */
static enum fs_status go_to(struct past *past, const struct ui_past_request *request,
                            struct err *err)
{
    int64_t mono_ns = target_of(past, request);
    bool is_before = mono_ns < player_first(past->player).mono_ns;
    bool is_step = request->is_offset && request->ns > -STEP_MOST_NS && request->ns < STEP_MOST_NS;

    if (is_step && (is_before || mono_ns > player_last(past->player).mono_ns)) {
        (void)past_turn(past, is_before);
    }
    return player_seek(past->player, mono_ns, err);
}

static enum fs_status step_event(struct past *past, bool is_back, struct err *err)
{
    enum fs_status status =
        is_back ? player_prev(past->player, err) : player_next(past->player, NULL, err);
    char text[256];

    status = status == ST_END && past_turn(past, is_back) ? ST_OK : status;
    if (status == ST_END) {
        past_say(past, SEV_INFO, is_back ? "this is the first event" : "this is the last event");
        return ST_OK;
    }
    if (status == ST_OK) {
        past_event_text(player_event(past->player), text, sizeof(text));
        past_say(past, SEV_INFO, "%s", text);
    }
    return status;
}

static enum fs_status step_incident(struct past *past, bool is_back, struct err *err)
{
    const struct recording_incident *incident =
        past_incident(past, player_place(past->player).seq, is_back);
    enum fs_status status;
    char text[256];

    if (incident == NULL && past_turn(past, is_back)) {
        incident = past_incident(past, is_back ? UINT64_MAX : 0, is_back);
    }
    if (incident == NULL) {
        past_say(past, SEV_INFO, "no verdict, action, fault or mark %s here",
                 is_back ? "before" : "after");
        return ST_OK;
    }
    (void)snprintf(text, sizeof(text), "%.31s: %.200s", incident->kind, incident->text);
    status = player_seek_seq(past->player, incident->seq, err);
    if (status == ST_OK) {
        past_say(past, SEV_INFO, "%s", text);
    }
    return status;
}

/* ---- questions ---- */

static enum fs_status differ(struct past *past, int64_t mono_ns, struct err *err)
{
    struct player *other = NULL;
    enum fs_status status = player_open(past->path, &other, err);

    past_find_end(past);
    if (status == ST_OK) {
        status = player_seek(other, mono_ns, err);
    }
    if (status == ST_OK) {
        past_difference(player_model(other), past_model(past), &past->list);
        past->is_list_open = true;
    }
    player_close(other);
    return status;
}

static enum fs_status find(struct past *past, const char *text, struct err *err)
{
    if (text[0] != '\0') {
        return past_find_begin(past, text, err);
    }
    if (past->list.title[0] == '\0') {
        past_say(past, SEV_INFO, "nothing was searched for yet");
    } else {
        past->is_list_open = true;
    }
    return ST_OK;
}

static void change_speed(struct past *past, bool is_faster)
{
    past->speed_pct = (int)clamp(is_faster ? past->speed_pct * 2 : past->speed_pct / 2,
                                 SPEED_LEAST_PCT, SPEED_MOST_PCT);
    past_rebase(past);
}

static void play_or_pause(struct past *past)
{
    past->is_playing = !past->is_playing && !past->is_at_end;
    past->is_at_end = false;
    past_rebase(past);
}

static enum fs_status go(struct past *past, const struct ui_past_request *request, struct err *err)
{
    bool is_back = request->ns < 0;

    if (request->action == UI_PAST_EVENT) {
        return step_event(past, is_back, err);
    }
    if (request->action == UI_PAST_INCIDENT) {
        return step_incident(past, is_back, err);
    }
    if (request->action == UI_PAST_GO_TO_EVENT) {
        return player_seek_seq(past->player, request->seq, err);
    }
    return go_to(past, request, err);
}

/* A move by hand; playing goes on from there. */
static enum fs_status move(struct past *past, const struct ui_past_request *request,
                           struct err *err)
{
    enum fs_status status;
    uint64_t missing;

    if (past->options.kind == UI_PAST_LOOK_BACK || past->options.is_followed) {
        (void)player_follow(past->player, NULL); /* what was written since can be gone to */
    }
    status = go(past, request, err);
    missing = player_place(past->player).missing;
    if (status == ST_OK && missing > 0) {
        past_say(past, SEV_WARN, "%llu events before this one are missing",
                 (unsigned long long)missing);
    }
    past->is_list_open = past->is_list_open && request->action != UI_PAST_GO_TO_EVENT;
    past->is_playing = past->is_playing && request->action != UI_PAST_EVENT;
    past->is_at_end = false;
    past_rebase(past);
    return status;
}

void past_ask(struct past *past, const struct ui_past_request *request)
{
    struct err err = {.status = ST_OK};
    enum fs_status status = ST_OK;

    switch (request->action) {
    case UI_PAST_BEGIN:
    case UI_PAST_END:
        break;
    case UI_PAST_PLAY:
        play_or_pause(past);
        break;
    case UI_PAST_SLOWER:
    case UI_PAST_FASTER:
        change_speed(past, request->action == UI_PAST_FASTER);
        break;
    case UI_PAST_EVENT:
    case UI_PAST_INCIDENT:
    case UI_PAST_GO:
    case UI_PAST_GO_TO_EVENT:
        status = move(past, request, &err);
        break;
    case UI_PAST_MARK:
        status = past_mark(past, request->text, &err);
        break;
    case UI_PAST_DIFFER:
        status = differ(past, target_of(past, request), &err);
        break;
    case UI_PAST_FIND:
        status = find(past, request->text, &err);
        break;
    case UI_PAST_OPERATOR:
        past->is_operator_view = !past->is_operator_view;
        break;
    case UI_PAST_CLOSE:
        past_find_end(past);
        past->is_list_open = false;
        break;
    }
    if (status != ST_OK) {
        past_say(past, SEV_WARN, "%s", err.text);
    }
}

bool past_run(struct past *past, int64_t now_mono_ns)
{
    bool is_found = past->find != NULL && past_find_run(past);

    past->shown_list = past_list_view(&past->list); /* the lines may have moved */
    return past_play(past, now_mono_ns) || is_found;
}

int64_t past_wait_ns(const struct past *past)
{
    return past->find != NULL ? 0
           : past->is_playing ? 50 * NS_PER_MS
           : past->is_at_end  ? past_follow_wait_ns(past)
                              : -1;
}
