/*
 * session_nats.h - what the two feeds that poll NATS have in common.
 */
#ifndef FARSHORE_SESSION_SESSION_NATS_H
#define FARSHORE_SESSION_SESSION_NATS_H

#include "farshore/feeds/nats_feed.h"
#include "farshore/session/feed.h"

/* Show the region as not connected, with "WHAT: WHY" as the reason, and log that. */
void session_report_lost(const struct feed_env *env, const char *region, const char *what,
                         const char *why);

/* Which consumers the session's mode needs. */
enum feed_consumers session_consumers(const struct feed_env *env);

/* session_poll_connections(), given the state of feed_nats; NULL when that feed does not run. */
const struct connections *session_nats_connections(void *state);

#endif
