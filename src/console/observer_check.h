/*
 * observer_check.h - the observer's scheduled readiness check. Thread: the loop's.
 */
#ifndef FARSHORE_CONSOLE_OBSERVER_CHECK_H
#define FARSHORE_CONSOLE_OBSERVER_CHECK_H

#include <ev.h>

#include "check_job.h"
#include "farshore/report/check_history.h"
#include "farshore/session/session.h"

/* Zero-initialise, and set interval_ns. While that is 0, the functions do nothing. */
struct observer_check {
    int64_t interval_ns;
    struct ev_loop *loop;
    struct session *session;
    struct check_job_options options;
    ev_timer timer;
    struct check_job job;
    struct check_history history;
    int64_t due_mono_ns;
    int64_t checked_mono_ns; /* when the last report counted, or the observer started */
    int64_t checked_at_ns,
        paused_at_ns;              /* see struct scheduled_check; only a report ends a pause */
    bool is_paused, was_disturbed; /* now; at any time since the running check began */
    const char *logged[READY_CHECKS_MOST]; /* the result of each row of the history; NULL: GO */
};

enum fs_status observer_check_open(struct observer_check *self, struct ev_loop *loop,
                                   struct session *session, const struct config *config,
                                   struct err *err);

/* Append the farshore_readiness_* metrics. */
void observer_check_prometheus(const struct observer_check *self, struct strbuf *out);

/* Call it before session_close(); also fine if it was never opened. */
void observer_check_close(struct observer_check *self);

#endif
