/*
 * session_state.h - the state bucket of a session: read at its start, and written by an observer.
 *
 * The bucket is in the lock's region and is reached with that region's login `observe`; while that is down,
 * with another's. Without one the session begins with nothing and judges for itself. Thread: the loop's.
 */
#ifndef FARSHORE_SESSION_SESSION_STATE_H
#define FARSHORE_SESSION_SESSION_STATE_H

#include <stdbool.h>

#include "config/config_types.h"
#include "farshore/base/err.h"
#include "farshore/core/event.h"
#include "farshore/net/bridge.h"
#include "session/bus/bus.h"

struct ev_loop;
struct session_state;

/* All of it outlives the state. */
struct session_state_options {
    struct ev_loop *loop;
    struct bridge *bridge; /* for the job that fetches the login */
    struct event_sink sink;
    struct bus *bus;
    const struct config *config;
    bool is_observer; /* it writes what the bus' model knows */
    const char *host;
};

/* The region that is asked for farshore's buckets: lock.region, else the standby; NULL none. */
const struct config_region *session_lock_region(const struct config *config);

/*
 * Begin; returns at once. nats_lib_open() was called before.
 *
 * out      NULL when the lock's region has no `observe`, and on failure what is left to be closed.
 * Returns  ST_OK, ST_NO_MEMORY, ST_IO.
 */
enum fs_status session_state_start(struct session_state **out,
                                   const struct session_state_options *options, struct err *err);

/* Is everything known that the bucket could tell, or is it not waited for? NULL: yes. */
bool session_state_is_ready(const struct session_state *state);

/* As session_writes.h has them; NULL is fine. */
void session_state_stop(struct session_state *state);
enum fs_status session_state_disconnect(struct session_state *state, int wait_ms);
void session_state_close(struct session_state *state);

#endif
