/*
 * monitor.h - readiness checks at the servers' monitoring ports. They block, with a deadline.
 */
#ifndef FARSHORE_LAB_MONITOR_H
#define FARSHORE_LAB_MONITOR_H

#include <stddef.h>

#include "farshore/base/strbuf.h"
#include "lab/env/layout.h"

/* GET http://127.0.0.1:PORT/PATH; the body into out. False without a 200 in timeout_ms. */
bool monitor_get(int port, const char *path, int timeout_ms, struct strbuf *out);

/* The number of servers that respond. */
int monitor_listening(const struct lab_layout *layout);

/* True if the meta leader reports every server as current; missing receives the state as text. As
 * in `nats server report jetstream`, only the server that names itself as the leader counts. */
bool monitor_has_meta(const struct lab_layout *layout, char *missing, size_t missing_bytes);

/* The first server that the meta leader does not list; -1 if there is none, or no leader. */
int monitor_find_unlisted(const struct lab_layout *layout);

/* Across domains: a leaf node that lacks the connection of an account to the hub; -1 if none does. */
int monitor_find_unlinked(const struct lab_layout *layout);

/* Do both mirrors hold a message (or, without a workload, do they exist)? */
bool monitor_has_mirrors(const struct lab_layout *layout, bool is_message_wanted, char *missing,
                         size_t missing_bytes);

#endif
