/*
 * session_first_look.h - how long `status`, `plan` and `run` observe before they go ahead.
 *
 * Thread: the loop's.
 */
#ifndef FARSHORE_SESSION_FIRST_LOOK_H
#define FARSHORE_SESSION_FIRST_LOOK_H

#include <ev.h>

#include "farshore/core/views/agreement.h"
#include "farshore/session/session.h"

struct first_look_options {
    struct ev_loop *loop;
    struct session *session;
    int64_t most_ns;
    bool is_fixed; /* --for: observe for most_ns, whatever is known */
    enum agreement_use use;
    void (*done)(void *context); /* called once */
    void *context;
};

struct first_look {
    struct first_look_options options;
    struct agreement agreement;
    enum agreement_gap gap; /* of the last check */
    ev_timer end, check;
    int64_t begun_ns; /* monotonic */
    bool has_ticked;
};

/*
 * Call before session_start(). The initial observation ends when the observer and the first replies
 * agree (core/views/agreement.h), or after most_ns; the log says which, and why. A recorded session
 * also waits until its recording has been created, or has failed.
 *
 * `look` is a sink of the session's bus, so it must outlive the session. Returns ST_OK, or the
 * error of bus_add_sink().
 */
enum fs_status first_look_start(struct first_look *look, const struct first_look_options *options,
                                struct err *err);

/* `done` is not called after this. Safe if `look` is zeroed or has ended. */
void first_look_stop(struct first_look *look);

#endif
