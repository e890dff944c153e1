/*
 * own_route.h - the route to farshore's own streams: through the lock's region, or through another one
 * while that is down. Private to feeds.
 *
 * It is a NATS client with one link for each region that has a login, and looks like one link to its user.
 *
 * Choice   the lock's region while its link is up. After a second without it, the first other link that is
 *          up and was not denied a request. The first link is used once the servers' time is known.
 * Thread   the loop's.
 */
#ifndef FARSHORE_SRC_FEEDS_OWN_ROUTE_H
#define FARSHORE_SRC_FEEDS_OWN_ROUTE_H

#include <stddef.h>
#include <stdint.h>

#include <ev.h>

#include "farshore/feeds/nats_feed.h"

struct own_route_link {
    struct nats_link link; /* its context is this struct */
    struct own_route *route;
    bool is_up, is_denied;
    int64_t max_payload;
};

/* The caller sets the first three members, and zeroes the rest. */
struct own_route {
    /* Also when one link that is up replaces another: requests in flight may never be answered then. */
    void (*on_change)(void *context, bool is_up, int64_t max_payload);
    /* The login of the lock's region was denied something; subject is "" unless it was a publish. */
    void (*on_denied)(void *context, const char *subject);
    void *context; /* also of the client's hooks */

    struct nats_client *client;                     /* the caller closes it */
    struct own_route_link links[NATS_FEED_REGIONS]; /* the first is that of the lock's region */
    size_t link_count;
    struct own_route_link *used; /* NULL none */
    int64_t lost_ns;             /* when the first link went down */
    struct ev_loop *loop;
    ev_timer time_poll;
    int64_t time_due_ns; /* when the wait for the servers' time ends; 0 before it begins */
};

/* options: context, on_state and on_error are set here. Returns as nats_client_open(). */
enum fs_status own_route_open(struct own_route *route, struct nats_client_options options,
                              struct err *err);

/*
 * Connect to one region. is_first: it is the lock's.
 * Returns  as nats_client_connect(); ST_INVALID when that region has a link, or there are too many.
 */
enum fs_status own_route_connect(struct own_route *route, const struct nats_endpoint *region,
                                 bool is_first, struct err *err);

/* As nats_client_stop(). Call it before the client is closed. */
void own_route_stop(struct own_route *route);

/* Call it at least once a second. */
void own_route_tick(struct own_route *route);

/* As nats_request_send(), on the link in use. */
enum fs_status own_route_send(struct own_route *route, const struct nats_outgoing *message,
                              const struct nats_request_options *options);

#endif
