/*
 * session_remote_runs.h - who changes the servers from elsewhere, on a session's bus.
 *
 * Asked in the lock's region with its login `observe`, else with `view` (run_watch.h). What this
 * process runs itself is told by running.h alone. Thread: the loop's.
 */
#ifndef FARSHORE_SESSION_SESSION_REMOTE_RUNS_H
#define FARSHORE_SESSION_SESSION_REMOTE_RUNS_H

#include "config/config_types.h"
#include "farshore/base/err.h"
#include "farshore/core/event.h"
#include "farshore/core/model.h"
#include "farshore/net/bridge.h"

struct ev_loop;
struct session_told;

/* All of it outlives the rest. */
struct session_told_options {
    struct ev_loop *loop;
    struct bridge *bridge; /* for the job that fetches the login */
    struct event_sink sink;
    const struct model *model; /* that the sink feeds */
    const struct config *config;
};

/*
 * Begin; returns at once. nats_lib_open() was called before.
 *
 * out      NULL when no region has the lock, and on failure what is left to be closed.
 * Returns  ST_OK, ST_NO_MEMORY, ST_IO.
 */
enum fs_status session_told_start(struct session_told **out,
                                  const struct session_told_options *options, struct err *err);

/* What was read, on its way to the bus: only what is news, and nothing of our own run. */
struct told_filter {
    struct event_sink sink;
    const struct model *model;
    bool is_passed_over; /* the run whose steps come now */
};

/* context is the filter. */
void told_filter_put(void *context, const struct event *event);

/* As session_writes.h has them; NULL is fine. */
void session_told_stop(struct session_told *told);
enum fs_status session_told_disconnect(struct session_told *told, int wait_ms);
void session_told_close(struct session_told *told);

#endif
