/*
 * nats_share.h - one connection that carries the links of several clients. Private to net.
 *
 * The members have one inbox. Each has a letter, with which the last token of its reply subjects begins, and
 * gets only the callbacks for those subjects. Every member gets every state change and error.
 *
 * Thread  join, stop and leave for one key on one thread; no callback may call them.
 */
#ifndef FARSHORE_SRC_NET_NATS_SHARE_H
#define FARSHORE_SRC_NET_NATS_SHARE_H

#include "farshore/net/nats_client.h"

/*
 * Make the link a member of the connection with this key and region, and set its conn, inbox, share and letter.
 * If that connection has reported a state, the handler gets the latest one during this call.
 *
 * options  of the first member open the connection, for that member's inbox; of the others only the handler
 *          is used. They have one subscription: the replies.
 * Returns  as nats_conn_open().
 */
enum fs_status nats_share_join(struct nats_link *link, const struct nats_endpoint *endpoint,
                               const struct nats_conn_options *options, struct err *err);

/* As nats_conn_stop(), once every member has called it. Each member calls it once. */
void nats_share_stop(struct nats_link *link);

/* After nats_share_stop(): wait for the member's running callbacks. The last member closes as nats_conn_close(). */
enum fs_status nats_share_leave(struct nats_link *link, int wait_ms);

#endif
