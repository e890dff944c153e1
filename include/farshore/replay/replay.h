/*
 * replay.h - navigate a recording, for `farshore replay` and for the console's look-back.
 *
 * It has no event loop or terminal. The caller:
 * - passes ui_requests.replay to replay_request();
 * - calls replay_show() before each draw, and draws replay_model();
 * - calls replay_advance() after replay_wait_ns(), and redraws if it returns true.
 *
 * Thread: loop thread only. Only seeks read the file for more than a few milliseconds.
 */
#ifndef FARSHORE_REPLAY_REPLAY_H
#define FARSHORE_REPLAY_REPLAY_H

#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/model/model.h"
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
    /* Store a mark for a past position. NULL: marks go to the marks file. */
    void (*mark)(void *context, uint64_t seq, int64_t at_ns, const char *note);
};

/* As player_open(); also ST_INVALID if `at` is not a valid time. */
enum fs_status replay_open(const struct replay_open_options *options, struct replay **out,
                           struct err *err);
void replay_close(struct replay *replay);

/* The model at the current position. Any call that moves may invalidate the pointer. */
const struct model *replay_model(const struct replay *replay);

/* Pass the position and timeline to the ui. live is the current model in look-back, else NULL. */
void replay_show(struct replay *replay, struct ui *ui, const struct model *live);

/* Do what a key asked for; UI_REPLAY_BEGIN and UI_REPLAY_END are the caller's. */
void replay_request(struct replay *replay, const struct ui_replay_request *request);

/* Show the opening message: the number of incidents, and the keys. */
void replay_greet(const struct replay *replay, bool is_newest);

/* Let time pass: play, search, follow. Returns whether there is something new to draw. */
bool replay_advance(struct replay *replay, int64_t now_mono_ns);

/* How long until replay_advance() has something to do; -1: nothing before the next key. */
int64_t replay_wait_ns(const struct replay *replay);

#endif
