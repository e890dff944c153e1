/*
 * session_state.h - a session's state bucket, which is read at startup and written by an observer.
 *
 * The bucket is in the lock's region, and is reached with that region's `observe` login, or another
 * region's while that is down. Without such a login the session starts with no saved state. A
 * wallboard reads it with `view`, through the servers' subject mapping. Thread: the loop's.
 */
#ifndef FARSHORE_SESSION_SESSION_STATE_H
#define FARSHORE_SESSION_SESSION_STATE_H

#include "farshore/config/config_types.h"

/* The region that hosts farshore's buckets: lock.region, else the standby, else NULL. */
const struct config_region *session_lock_region(const struct config *config);

/* False for a hub that only joins two JetStream domains. */
bool session_reaches_buckets(const struct config *config, const struct config_region *region);

struct session;
struct state_store;

/* The session's state store; NULL if it has none. It lives until session_close(). */
struct state_store *session_store(struct session *session);

/* The same, given the state of feed_state, which may be NULL. */
struct state_store *session_state_store(void *state);

#endif
