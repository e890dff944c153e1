/*
 * live_session.h - a session on an event loop of its own, for a command that watches for a while.
 *
 * Open it, add the command's own watchers, start it, ev_run() its loop, close it.
 */
#ifndef FARSHORE_CLI_LIVE_SESSION_H
#define FARSHORE_CLI_LIVE_SESSION_H

#include <stdint.h>

#include <ev.h>

#include "farshore/base/duration.h"
#include "farshore/session/session_first_look.h"

#define LIVE_SESSION_SIGNALS 3
#define LIVE_SESSION_DEFAULT_NS (3 * NS_PER_S) /* without --for */

struct live_session {
    struct ev_loop *loop;
    struct session *session;
    bool is_interrupted; /* by INT, TERM or HUP */
    ev_signal signals[LIVE_SESSION_SIGNALS];
    ev_timer end;
    struct first_look look;
};

/* options.loop is filled in here. Call live_session_close() in any case. */
enum fs_status live_session_open(struct live_session *live, struct session_options options,
                                 struct err *err);

/* Start the feeds. The loop is broken by each signal, and once after for_ns unless that is 0. */
enum fs_status live_session_start(struct live_session *live, int64_t for_ns, struct err *err);

/*
 * The same, but the loop is also broken as soon as the observer and the first replies agree.
 *
 * is_fixed  --for was given: observe for the whole of most_ns.
 */
enum fs_status live_session_look(struct live_session *live, int64_t most_ns, bool is_fixed,
                                 enum agreement_use use, struct err *err);

void live_session_close(struct live_session *live);

#endif
