/*
 * replay.h - a screen's way through a recording: the same for `farshore replay` and for looking back.
 *
 * Knows no loop and no terminal. Whoever has those:
 *   - hands requests of ui_requests.replay on to replay_request();
 *   - before each drawing calls replay_show() and draws replay_model();
 *   - calls replay_advance() after replay_wait_ns(), and draws when it says so.
 *
 * Thread: loop thread only. No call reads more of the file than some milliseconds' worth but those
 * that must be somewhere else at once (player.h says what that costs).
 */
#ifndef FARSHORE_REPLAY_REPLAY_H
#define FARSHORE_REPLAY_REPLAY_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/model.h"
#include "farshore/ui/replay_view.h"
#include "farshore/ui/ui.h"

struct replay;

struct replay_open_options {
    const char *path;
    enum ui_replay_kind kind;
    const char *at;   /* where to begin, as moment_parse() reads it; NULL: look-back at the end */
    int speed_pct;    /* 0: 100 */
    bool is_followed; /* the file grows: stay at its end until a key moves */
    /* A message for the last line; context comes first. */
    void *context;
    void (*say)(void *context, enum severity severity, const char *text);
    /* A mark was made at a place of the past: put it where marks are kept. NULL: beside the file. */
    void (*mark)(void *context, uint64_t seq, int64_t at_ns, const char *note);
};

/* As player_open(); ST_INVALID also for an `at` that is no time. */
enum fs_status replay_open(const struct replay_open_options *options, struct replay **out,
                           struct err *err);
void replay_close(struct replay *replay);

/* The state at the place. Ask anew after each call that moves. */
const struct model *replay_model(const struct replay *replay);

/* Tell the ui where it stands; live: the model of now while looking back, else NULL. */
void replay_show(struct replay *replay, struct ui *ui, const struct model *live);

/* Do what a key asked for; UI_REPLAY_BEGIN and UI_REPLAY_END are the caller's. */
void replay_request(struct replay *replay, const struct ui_replay_request *request);

/* Say what there is to see, and by which key: for who opens a recording. */
void replay_greet(const struct replay *replay, bool is_newest);

/* Let time pass: play, search, follow. Returns whether there is something new to draw. */
bool replay_advance(struct replay *replay, int64_t now_mono_ns);

/* How long until replay_advance() has something to do; -1: nothing before the next key. */
int64_t replay_wait_ns(const struct replay *replay);

#endif
