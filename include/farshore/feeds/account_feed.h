/*
 * account_feed.h - streams, mirrors and consumers from an account's own JetStream API, as events.
 *
 * It takes the place of nats_feed.h where there is no login in the system account, and only reads.
 *
 *   every interval  USER.INFO on each connection; STREAM.NAMES in each account; STREAM.INFO of one
 *                   stream of each region through each other region
 *   every poll      STREAM.INFO of each stream, through its own region while that responds. A poll
 *                   takes one interval, or longer so that it stays within ACCOUNT_FEED_RATE
 *   every 10 s      the poll also reports configs, and sends CONSUMER.LIST for each origin
 *
 * No request waits for another, so dead streams delay nothing. STREAM.LIST, which waits for them, is
 * never sent.
 *
 * Thread: the loop's; events reach the sink there too.
 */
#ifndef FARSHORE_FEEDS_ACCOUNT_FEED_H
#define FARSHORE_FEEDS_ACCOUNT_FEED_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/events/event.h"
#include "farshore/net/nats_client.h"

#define ACCOUNT_FEED_RATE 100 /* STREAM.INFO requests a second, on average */

struct ev_loop;
struct account_feed;

struct account_feed_region {
    const char *name;
    enum region_role role;
    size_t logins; /* how many account_feed_connect() will be given */
};

struct account_feed_options {
    struct ev_loop *loop;
    struct event_sink sink;
    int64_t interval_ns;
    bool wants_consumers; /* else only those of fenced streams are listed */
    const struct account_feed_region *regions;
    size_t region_count;
};

/*
 * Start without any connection; the sink gets the first EVT_ACCOUNT_API before this returns.
 *
 * options  copied, texts too. nats_lib_open() was called before.
 * Returns  ST_OK, ST_NO_MEMORY. *out is to be closed whenever it is not NULL.
 */
enum fs_status account_feed_open(struct account_feed **out,
                                 const struct account_feed_options *options, struct err *err);

/*
 * Connect one login of the region that the endpoint names. Returns at once.
 *
 * position  among the region's logins. The first one's state is the region's EVT_CONN.
 * Returns   as nats_client_connect(); ST_INVALID when there is no such login, or it is connected.
 */
enum fs_status account_feed_connect(struct account_feed *feed, const struct nats_endpoint *endpoint,
                                    size_t position, struct err *err);

/* As nats_feed_close(). NULL is fine. */
enum fs_status account_feed_close(struct account_feed *feed, int wait_ms);

#endif
