/*
 * observer_check.h - the observer's scheduled readiness check. Thread: the loop's.
 */
#ifndef FARSHORE_OBSERVER_CHECK_H
#define FARSHORE_OBSERVER_CHECK_H

#include "farshore/failover/check_job.h"
#include "farshore/report/check_history.h"
#include "farshore/session/session.h"

/* The state of job_check. Other jobs may read history and paused_at_ns. */
struct observer_check {
    int64_t interval_ns; /* 0: it runs no check */
    struct session *session;
    struct check_job_options options;
    struct check_job job;
    struct check_history history;
    int64_t due_mono_ns;
    int64_t checked_mono_ns; /* when the last report counted, or the observer started */
    int64_t checked_at_ns,
        paused_at_ns;              /* see struct scheduled_check; only a report ends a pause */
    bool is_paused, was_disturbed; /* now; at any time since the running check began */
    const char *logged[READY_CHECKS_MOST]; /* the result of each row of the history; NULL: GO */
};

#endif
