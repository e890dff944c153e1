/*
 * nats_listen.h - subscriptions that begin and end while a connection (nats_conn.h) is open.
 *
 * Thread  any. No call waits.
 */
#ifndef FARSHORE_NET_NATS_LISTEN_H
#define FARSHORE_NET_NATS_LISTEN_H

#include "farshore/net/nats_conn.h"

/*
 * Subscribe before anything that is published later, and again on each new connection.
 *
 * sibling  the subject of a subscription in the connection's options. The handler gets its index.
 * Returns  ST_OK; ST_NO_MEMORY.
 * Memory   a small record stays until the connection is closed.
 */
enum fs_status nats_listen_begin(struct nats_conn *conn, const char *sibling,
                                 const struct nats_subscription *subscription);

/* The same for an index beyond those of the options. Does nothing if that index has a subscription. */
enum fs_status nats_listen_once(struct nats_conn *conn, size_t index,
                                const struct nats_subscription *subscription);

/* End the subscriptions with this subject. */
void nats_listen_end(struct nats_conn *conn, const char *subject);

#endif
