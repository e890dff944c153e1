/*
 * replay.c - navigate a recording.
 *
 * How:   each request moves the player, or reads another position with a second player.
 * Rules: a failed move shows a message and leaves the position unchanged. Nothing here waits.
 * See:   replay.h; include/farshore/ui/replay_view.h; tests/unit/replay/test_replay.c
 */
#include "farshore/replay/replay.h"

#include <stdarg.h>
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/moment.h"
#include "farshore/base/text.h"
#include "farshore/config/version.h"
#include "farshore/replay/replay_state.h"
#include "replay_chart.h"
#include "replay_difference.h"

#define SPEED_LEAST_PCT 25
#define FIRST_LOOK_NS (2 * NS_PER_S) /* a console has no data before this */
#define SPEED_MOST_PCT 6400
#define STEP_MOST_NS (86400 * NS_PER_S)

void replay_message(const struct replay *replay, enum severity severity, const char *format, ...)
{
    char text[512];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    if (replay->options.say != NULL) {
        replay->options.say(replay->options.context, severity, text);
    }
}

/* ---- open, close ---- */

static enum fs_status begin_at(struct replay *replay, const char *at, struct err *err)
{
    struct player_place first = player_first(replay->player);
    struct player_place last = player_last(replay->player);
    bool is_end =
        at == NULL && (replay->options.is_followed || replay->options.kind != UI_REPLAY_FILE);
    struct moment_range range = {first.at_ns, last.at_ns, first.at_ns};
    struct moment moment = {.is_offset = true, .ns = at == NULL ? FIRST_LOOK_NS : 0};

    if (is_end) {
        return player_seek(replay->player, last.mono_ns, err);
    }
    if (at != NULL) {
        TRY(moment_parse(at, &range, &moment, err));
    }
    /* -5m: before the end, as people count in logs. */
    int64_t from_ns = moment.ns < 0 ? last.mono_ns : first.mono_ns;
    return player_seek(
        replay->player,
        moment.is_offset ? from_ns + moment.ns : player_mono_of(replay->player, moment.ns), err);
}

/* Compares the recorder's wall clock with ours. */
static int64_t age_of(int64_t at_ns)
{
    int64_t now_ns = clock_wall_ns();
    return at_ns < now_ns && at_ns > 0 ? now_ns - at_ns : 0;
}

DEFINE_AUTO(replay_close, struct replay *)

enum fs_status replay_open(const struct replay_open_options *options, struct replay **out,
                           struct err *err)
{
    AUTO(replay_close_at) struct replay *replay = calloc(1, sizeof(*replay));
    enum fs_status status;

    *out = NULL;
    if (replay == NULL) {
        return err_no_memory(err);
    }
    replay->options = *options;
    replay->options.path = replay->options.at = NULL;
    replay->speed_pct = options->speed_pct == 0 ? 100 : options->speed_pct;
    replay->is_at_end = options->is_followed && options->at == NULL;
    text_copy(replay->path, sizeof(replay->path), options->path);
    replay->blips = replay_blips_new();
    status = player_open(replay->path, &replay->player, err);
    if (status == ST_OK) {
        status = begin_at(replay, options->at, err);
        replay->quiet_ns = age_of(player_last(replay->player).at_ns);
    }
    if (status == ST_OK) {
        status = replay_chart_open(replay->path, &replay->chart, err);
    }
    replay_marks_begin(replay);
    TRY(status);
    *out = TAKE(replay);
    return ST_OK;
}

void replay_close(struct replay *replay)
{
    if (replay == NULL) {
        return;
    }
    replay_find_end(replay);
    replay_operator_end(replay);
    replay_list_destroy(&replay->list);
    replay_blips_free(replay->blips);
    marks_close(replay->marks);
    player_close(replay->player);
    replay_chart_close(replay->chart);
    free(replay);
}

const struct model *replay_model(const struct replay *replay)
{
    return player_model(replay->player);
}

/* ---- state for the ui ---- */

/* "3 problems: torn tail of 212 bytes"; NULL if there are none. */
static const char *health_text(struct replay *replay, enum severity *severity)
{
    const struct recording *recording = player_recording(replay->player);
    size_t count = recording_problem_count(recording);
    const char *first = count == 0 ? NULL : recording_problem(recording, 0);
    const char *words = first == NULL ? "the file is damaged" : first;

    *severity = count > 0 ? SEV_WARN : SEV_INFO;
    if (count == 0) {
        const char *version = recording_head(recording)->version;
        return !player_is_foreign(replay->player)      ? NULL
               : text_equal(version, FARSHORE_VERSION) ? "recorded by another build"
                                                       : "recorded by another version";
    }
    if (count == 1) {
        text_copy(replay->health, sizeof(replay->health), words);
    } else {
        (void)snprintf(replay->health, sizeof(replay->health), "%zu problems: %s", count, words);
    }
    return replay->health;
}

/* In look-back, check once a second whether the file has grown. */
static void follow_live(struct replay *replay, const struct model *live)
{
    int64_t live_ns = live != NULL ? model_mono_ns(live) : 0;

    if (live_ns - replay->followed_ns >= NS_PER_S) {
        (void)player_follow(replay->player, NULL);
        replay->followed_ns = live_ns;
    }
}

void replay_show(struct replay *replay, struct ui *ui, const struct model *live)
{
    follow_live(replay, live);
    struct player_place first = player_first(replay->player);
    struct player_place last = player_last(replay->player);
    struct player_place place = player_place(replay->player);
    int64_t end_ns = live != NULL ? model_mono_ns(live) : last.mono_ns;
    enum severity severity = SEV_OK;
    const char *health = health_text(replay, &severity);
    bool is_quiet = replay_is_quiet(replay);
    struct ui_replay shown = {
        .kind = replay->options.kind,
        .model = replay_model(replay),
        .file = path_name(replay->path),
        .health = health,
        .health_severity = severity,
        .is_playing = replay->is_playing,
        .is_followed = replay->is_at_end,
        .quiet_ns = is_quiet ? replay->quiet_ns : 0,
        .is_abandoned = is_quiet && !recording_is_written(player_recording(replay->player)),
        .speed_pct = replay->speed_pct,
        .position_ns = place.mono_ns - first.mono_ns,
        .length_ns = (end_ns > place.mono_ns ? end_ns : place.mono_ns) - first.mono_ns,
        .first_mono_ns = first.mono_ns,
        .first_at_ns = first.at_ns,
        .last_at_ns = last.at_ns,
        .live = live,
        .list = replay->is_list_open ? &replay->shown_list : NULL,
    };

    replay->shown_list = replay_list_view(&replay->list);
    if (replay_chart_show(replay->chart, replay->player, replay->marks, &shown)) {
        replay->incidents = replay_incident_count(replay);
    }
    shown.incidents = replay->incidents;
    if (replay->is_operator_view) {
        shown.operator_ui = replay_operator_show(replay, &shown.operator_note);
    }
    ui_set_replay(ui, &shown);
}

/* ---- moves ---- */

static int64_t clamp(int64_t value, int64_t least, int64_t most)
{
    return value < least ? least : value > most ? most : value;
}

/* Where a request leads to. */
static int64_t target_of(const struct replay *replay, const struct ui_replay_request *request)
{
    struct player_place place = player_place(replay->player);
    int64_t mono_ns = 0;

    if (!request->is_offset) {
        return player_mono_of(replay->player, request->ns);
    }
    if (ckd_add(&mono_ns, place.mono_ns, request->ns)) {
        mono_ns = request->ns < 0 ? INT64_MIN : INT64_MAX;
    }
    return mono_ns;
}

/* A step may lead into the file before, or the next one; "to the end" does not. */
static enum fs_status go_to(struct replay *replay, const struct ui_replay_request *request,
                            struct err *err)
{
    int64_t mono_ns = target_of(replay, request);
    bool is_before = mono_ns < player_first(replay->player).mono_ns;
    bool is_step = request->is_offset && request->ns > -STEP_MOST_NS && request->ns < STEP_MOST_NS;

    if (is_step && (is_before || mono_ns > player_last(replay->player).mono_ns)) {
        (void)replay_switch_file(replay, is_before);
    }
    return player_seek(replay->player, mono_ns, err);
}

static enum fs_status step_event(struct replay *replay, bool is_back, struct err *err)
{
    enum fs_status status =
        is_back ? player_prev(replay->player, err) : player_next(replay->player, NULL, err);
    char text[256];

    status = status == ST_END && replay_switch_file(replay, is_back) ? ST_OK : status;
    if (status == ST_END) {
        replay_message(replay, SEV_INFO,
                       is_back ? "this is the first event" : "this is the last event");
        return ST_OK;
    }
    TRY(status);
    replay_event_text(player_event(replay->player), text, sizeof(text));
    replay_message(replay, SEV_INFO, "%s", text);
    return ST_OK;
}

static enum fs_status step_incident(struct replay *replay, bool is_back, struct err *err)
{
    const struct recording_incident *incident =
        replay_incident(replay, player_place(replay->player).seq, is_back);
    enum fs_status status;
    char text[320];

    if (incident == NULL && replay_switch_file(replay, is_back)) {
        incident = replay_incident(replay, is_back ? UINT64_MAX : 0, is_back);
    }
    if (incident == NULL) {
        replay_message(replay, SEV_INFO, "no %s verdict change, action, fault or mark",
                       is_back ? "earlier" : "later");
        return ST_OK;
    }
    replay_stop_text(replay, incident, text, sizeof(text));
    status = player_seek_seq(replay->player, incident->seq, err);
    if (status == ST_OK) {
        replay_message(replay, SEV_INFO, "%s", text);
    }
    return status;
}

/* ---- questions ---- */

static enum fs_status show_difference(struct replay *replay, int64_t mono_ns, struct err *err)
{
    AUTO(player_close_at) struct player *other = NULL;
    enum fs_status status = player_open(replay->path, &other, err);

    replay_find_end(replay);
    TRY(status);
    TRY(player_seek(other, mono_ns, err));
    replay_difference(player_model(other), replay_model(replay), &replay->list);
    replay->is_list_open = true;
    return ST_OK;
}

static enum fs_status find(struct replay *replay, const char *text, struct err *err)
{
    if (text[0] != '\0') {
        return replay_find_begin(replay, text, err);
    }
    if (replay->list.title[0] == '\0') {
        replay_message(replay, SEV_INFO, "no previous search");
    } else {
        replay->is_list_open = true;
    }
    return ST_OK;
}

static void change_speed(struct replay *replay, bool is_faster)
{
    replay->speed_pct = (int)clamp(is_faster ? replay->speed_pct * 2 : replay->speed_pct / 2,
                                   SPEED_LEAST_PCT, SPEED_MOST_PCT);
    replay_rebase(replay);
}

static void play_or_pause(struct replay *replay)
{
    replay->is_playing = !replay->is_playing && !replay->is_at_end;
    replay->is_at_end = false;
    replay_rebase(replay);
}

static enum fs_status seek_by_action(struct replay *replay, const struct ui_replay_request *request,
                                     struct err *err)
{
    bool is_back = request->ns < 0;

    if (request->action == UI_REPLAY_EVENT) {
        return step_event(replay, is_back, err);
    }
    if (request->action == UI_REPLAY_INCIDENT) {
        return step_incident(replay, is_back, err);
    }
    if (request->action == UI_REPLAY_GO_TO_EVENT) {
        return player_seek_seq(replay->player, request->seq, err);
    }
    return go_to(replay, request, err);
}

/* A seek by the user. Playback continues from the new position. */
static enum fs_status handle_move(struct replay *replay, const struct ui_replay_request *request,
                                  struct err *err)
{
    enum fs_status status;
    uint64_t missing;

    if (replay->options.kind == UI_REPLAY_LOOK_BACK || replay->options.is_followed) {
        (void)player_follow(replay->player, NULL); /* make the newest events reachable */
    }
    status = seek_by_action(replay, request, err);
    missing = player_place(replay->player).missing;
    if (status == ST_OK && missing > 0) {
        replay_message(replay, SEV_WARN, "%llu events before this one are missing",
                       (unsigned long long)missing);
    }
    replay->is_list_open = replay->is_list_open && request->action != UI_REPLAY_GO_TO_EVENT;
    replay->is_playing = replay->is_playing && request->action != UI_REPLAY_EVENT;
    replay->is_at_end = false;
    replay_rebase(replay);
    return status;
}

void replay_request(struct replay *replay, const struct ui_replay_request *request)
{
    struct err err = {.status = ST_OK};
    enum fs_status status = ST_OK;

    switch (request->action) {
    case UI_REPLAY_BEGIN:
    case UI_REPLAY_END:
        break;
    case UI_REPLAY_PLAY:
        play_or_pause(replay);
        break;
    case UI_REPLAY_SLOWER:
    case UI_REPLAY_FASTER:
        change_speed(replay, request->action == UI_REPLAY_FASTER);
        break;
    case UI_REPLAY_EVENT:
    case UI_REPLAY_INCIDENT:
    case UI_REPLAY_GO:
    case UI_REPLAY_GO_TO_EVENT:
        status = handle_move(replay, request, &err);
        break;
    case UI_REPLAY_MARK:
        status = replay_mark(replay, request->text, &err);
        break;
    case UI_REPLAY_DIFFER:
        status = show_difference(replay, target_of(replay, request), &err);
        break;
    case UI_REPLAY_FIND:
        status = find(replay, request->text, &err);
        break;
    case UI_REPLAY_OPERATOR:
        replay->is_operator_view = !replay->is_operator_view;
        break;
    case UI_REPLAY_CLOSE:
        replay_find_end(replay);
        replay->is_list_open = false;
        break;
    }
    if (status != ST_OK) {
        replay_message(replay, SEV_WARN, "%s", err.text);
    }
}

bool replay_advance(struct replay *replay, int64_t now_mono_ns)
{
    bool is_found = replay->find != NULL && replay_find_run(replay);
    bool is_charted = replay->find == NULL && replay_chart_run(replay->chart);

    replay->shown_list = replay_list_view(&replay->list); /* the lines may have moved */
    return replay_play(replay, now_mono_ns) || is_found || is_charted;
}

int64_t replay_wait_ns(const struct replay *replay)
{
    /* While looking back, the live console keeps half of the time. */
    int64_t chart_ns = replay->options.kind == UI_REPLAY_LOOK_BACK ? REPLAY_CHART_SLICE_NS : 0;

    return replay->find != NULL                   ? 0
           : replay_chart_has_work(replay->chart) ? chart_ns
           : replay->is_playing                   ? 50 * NS_PER_MS
           : replay->is_at_end                    ? replay_follow_wait_ns(replay)
                                                  : -1;
}
