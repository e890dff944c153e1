/*
 * session_remote_runs.h - publish other processes' runs on a session's bus.
 *
 * They are read in the lock's region with its `observe` login, else with `view` (run_watch.h). This
 * process's own run is published only by live_run.h. Thread: the loop's.
 */
#ifndef FARSHORE_SESSION_SESSION_REMOTE_RUNS_H
#define FARSHORE_SESSION_SESSION_REMOTE_RUNS_H

#include "farshore/core/events/event.h"
#include "farshore/core/model/model.h"

/* Passes on only events that change the model and are not about this process's own run. */
struct remote_run_filter {
    struct event_sink sink;
    const struct model *model;
    bool is_passed_over; /* the steps that follow belong to our own run */
};

/* context is the filter. */
void remote_run_filter_put(void *context, const struct event *event);

#endif
