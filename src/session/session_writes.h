/*
 * session_writes.h - write probes of a session: their logins, connections and subjects.
 *
 * A region gets one more connection for each of its `observe` logins.
 * What is probed follows the model. Whatever fails here is a note, never a verdict. Thread: the
 * loop's.
 */
#ifndef FARSHORE_SESSION_SESSION_WRITES_H
#define FARSHORE_SESSION_SESSION_WRITES_H

#include <stdint.h>

#include "config/config_types.h"
#include "farshore/base/err.h"
#include "farshore/core/event.h"
#include "farshore/core/model.h"
#include "farshore/net/bridge.h"

struct ev_loop;
struct session_writes;

/* All of it outlives the write probes. */
struct session_writes_options {
    struct ev_loop *loop;
    struct bridge *bridge;  /* for the jobs that fetch logins */
    struct event_sink sink; /* where what is found goes */
    const struct model *model;
    const struct config *config;
    int64_t interval_ns;
};

/*
 * Begin; returns at once. nats_lib_open() was called before.
 *
 * out      NULL when no region has `observe`, and on failure what is left to be closed.
 * Returns  ST_OK, ST_NO_MEMORY, ST_IO.
 */
enum fs_status session_writes_start(struct session_writes **out,
                                    const struct session_writes_options *options, struct err *err);

/* Probe what the model says now, when that changed. NULL is fine, as for all below. */
void session_writes_refresh(struct session_writes *writes);

/* Send and fetch nothing any more; connections begin to close. After bridge_stop(). */
void session_writes_stop(struct session_writes *writes);

/* Wait for the connections. ST_TIMEOUT when one was left behind: then do not close. */
enum fs_status session_writes_disconnect(struct session_writes *writes, int wait_ms);

void session_writes_close(struct session_writes *writes);

#endif
