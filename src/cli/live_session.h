/*
 * live_session.h - a session on an event loop of its own, for a command that watches for a while.
 *
 * Open it, add the command's own watchers, start it, ev_run() its loop, close it.
 */
#ifndef FARSHORE_CLI_LIVE_SESSION_H
#define FARSHORE_CLI_LIVE_SESSION_H

#include <stdbool.h>
#include <stdint.h>

#include <ev.h>

#include "farshore/base/duration.h"
#include "session/session.h"

#define LIVE_SESSION_SIGNALS 3
#define LIVE_SESSION_DEFAULT_NS (3 * NS_PER_S) /* without --for */

struct live_session {
    struct ev_loop *loop;
    struct session *session;
    bool is_interrupted; /* by INT, TERM or HUP */
    ev_signal signals[LIVE_SESSION_SIGNALS];
    ev_timer end;
};

/* options.loop is filled in here. Call live_session_close() in any case. */
enum fs_status live_session_open(struct live_session *live, struct session_options options,
                                 struct err *err);

/* Start the feeds. The loop is broken by each signal, and once after for_ns unless that is 0. */
enum fs_status live_session_start(struct live_session *live, int64_t for_ns, struct err *err);

void live_session_close(struct live_session *live);

#endif
