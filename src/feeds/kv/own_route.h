/*
 * own_route.h - the way to farshore's own streams: by the lock's region, by another one when that is down.
 * Private to feeds.
 *
 * It looks like one connection to its user: a handler, and publishes. Behind it stands one for each region
 * whose login is there, each with an inbox of its own.
 *
 * Choice   the lock's region while its connection is up. Without that for a second, the first other one that
 *          is up and was not denied what is asked. Then on_state says CONN_UP, also when another one was up
 *          before: what was asked by that may never be answered.
 * Thread   the loop's; the handler is called on the connections' threads, or by own_way_tick().
 */
#ifndef FARSHORE_FEEDS_OWN_ROUTE_H
#define FARSHORE_FEEDS_OWN_ROUTE_H

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/feeds/nats_feed.h"

#define OWN_INBOX_BYTES 128

struct own_ways;

struct own_way {
    struct own_ways *ways;
    struct nats_conn *conn;
    char inbox[OWN_INBOX_BYTES];
    bool is_up, is_denied;
    int64_t max_payload;
};

struct own_ways {
    const char *name; /* of its connections */
    int max_msgs, max_bytes;
    struct nats_conn_handler handler;
    size_t count;                          /* the loop's */
    struct own_way all[NATS_FEED_REGIONS]; /* the first is the lock's region's */
    pthread_mutex_t mutex;                 /* guards what follows, and is_up and is_denied */
    const struct own_way *used;            /* NULL none */
    int64_t lost_ns;                       /* since when the first one is not up */
};

/* name: a literal. max_*: as nats_subscription has them. */
void own_way_begin(struct own_ways *ways, const char *name, int max_msgs, int max_bytes,
                   const struct nats_conn_handler *handler);

/*
 * Open one region's connection. is_first: it is the lock's.
 * Returns  as nats_conn_open(); ST_INVALID when that region has one, or there are too many.
 */
enum fs_status own_way_open(struct own_ways *ways, const struct nats_feed_region *region,
                            bool is_first, struct err *err);

/* Several times a second. */
void own_way_tick(struct own_ways *ways);

/* As nats_conn_publish(); the answer's subject ends with the token. */
enum fs_status own_way_publish(struct own_ways *ways, struct nats_outgoing message, uint64_t token);

/* As nats_conn_stop() and nats_conn_close(). */
void own_way_stop(struct own_ways *ways);
enum fs_status own_way_close(struct own_ways *ways, int wait_ms);

#endif
