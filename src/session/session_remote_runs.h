/*
 * session_remote_runs.h - who changes the servers from elsewhere, on a session's bus.
 *
 * Asked in the lock's region with its login `observe`, else with `view` (run_watch.h). What this
 * process runs itself is told by running.h alone. Thread: the loop's.
 */
#ifndef FARSHORE_SESSION_SESSION_REMOTE_RUNS_H
#define FARSHORE_SESSION_SESSION_REMOTE_RUNS_H

#include "farshore/core/event.h"
#include "farshore/core/model.h"

/* What was read, on its way to the bus: only what is news, and nothing of our own run. */
struct remote_run_filter {
    struct event_sink sink;
    const struct model *model;
    bool is_passed_over; /* the run whose steps come now */
};

/* context is the filter. */
void remote_run_filter_put(void *context, const struct event *event);

#endif
