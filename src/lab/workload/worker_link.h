/*
 * worker_link.h - a NATS connection that its own thread opens and reopens for ever.
 *
 * Callers borrow the connection briefly; it is not destroyed while it is borrowed.
 */
#ifndef FARSHORE_LAB_WORKER_LINK_H
#define FARSHORE_LAB_WORKER_LINK_H

#include <pthread.h>
#include <stdint.h>

#include <nats/nats.h>

#include "lab/auth/login.h"

/*
 * Connect to the first of urls (comma separated) that responds; blocks up to 2 s a server. nats.c
 * then reconnects for ever, in the same order, without buffering. closed may be NULL; it is called
 * when the connection closes for good, as after an authentication failure.
 */
natsStatus worker_link_connect(natsConnection **out, const char *name, const char *urls,
                               const struct lab_login *login, natsConnectionHandler closed,
                               void *closure);

struct worker_link;

#define WORKER_ADDRESS_BYTES 64

/*
 * Start the thread. Arguments are borrowed. Returns NULL when out of resources.
 *
 * resolver_port is 0, or the loopback port of the resolver for the one host name in urls. The name
 * is resolved before each connection and when its TTL expires; a changed address closes the
 * connection.
 *
 * followed_subject is NULL, unless urls has the servers of two JetStream domains. The link then
 * moves to the domain in which a stream captures that subject.
 */
struct worker_link *worker_link_open(const char *name, const char *urls,
                                     const struct lab_login *login, int resolver_port,
                                     const char *followed_subject);

/* The address that the last connection resolved; "" before that, and without a resolver. */
void worker_link_address(struct worker_link *link, char out[WORKER_ADDRESS_BYTES]);

/* Borrow the connection, which may be reconnecting; NULL while there is none. *generation changes
 * with each new connection object, which has none of the old subscriptions. */
natsConnection *worker_link_borrow(struct worker_link *link, uint64_t *generation);
void worker_link_return(struct worker_link *link);

/* Connected right now? */
bool worker_link_is_up(struct worker_link *link);

/* Request the thread to close the connection and exit; blocked callers then return. */
void worker_link_stop(struct worker_link *link);

/* Join the thread until limit_mono_ms, and free the link. If it does not exit in time, the link is
 * abandoned and the result is false; the process should then call _exit(). */
bool worker_link_close(struct worker_link *link, int64_t limit_mono_ms);

/* Detach a stopped link's thread, and leak its memory for the callers that still use it. */
void worker_link_abandon(struct worker_link *link);

#endif
