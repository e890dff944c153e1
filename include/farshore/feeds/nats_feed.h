/*
 * nats_feed.h - the state of the NATS servers of all regions, as events.
 *
 * Each region has one connection (login `view`, system account). The feed polls the PING subjects
 * and subscribes to system events. It changes nothing, and never sends STREAM.INFO or STREAM.LIST.
 *
 * Requests (each to one region's servers, all regions at the same moment):
 *   every interval: JSZ with streams, and GATEWAYZ; LEAFZ in a region without a gateway; ROUTEZ in
 *   a stretch cluster
 *   every 10 s: JSZ with configs (instead of JSZ with streams), STATSZ, VARZ
 *   above 1,000 streams a server: JSZ without streams every interval; with streams, leaders only,
 *   as often as costs a server under 1 % of a core (see EVT_PACE)
 * A region whose connection is down or silent is polled through one other region, then the next. A
 * cluster that only the gateways name is polled through any.
 * Events: a server's STATSZ counts from its own region's connection while that is up, else from the
 *         first to deliver it. Shutdown events and advisories count from the first.
 * Thread: the loop's; events reach the sink there too.
 */
#ifndef FARSHORE_FEEDS_NATS_FEED_H
#define FARSHORE_FEEDS_NATS_FEED_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/events/event.h"
#include "farshore/core/model/strategy.h"
#include "farshore/net/nats_client.h"

#define NATS_FEED_REGIONS 16 /* configured ones and discovered clusters together */

struct connections;
struct ev_loop;
struct nats_feed;

/* Consumers are requested together with configs. */
enum feed_consumers {
    FEED_CONSUMERS_NONE,
    FEED_CONSUMERS_SMALL, /* while a server holds at most 1,000 streams */
    FEED_CONSUMERS_ALL,
};

struct nats_feed_options {
    struct ev_loop *loop;
    struct event_sink sink;
    int64_t interval_ns; /* 0 is 1 s; at least 100 ms */
    enum feed_consumers consumers;
    const struct nats_endpoint *regions; /* one without URLs is queried over the others */
    const char *const
        *tags; /* in a stretch cluster: the server tag of each region; else NULL or NULLs */
    bool is_across_domains; /* then only their configs show that streams have two writers */
    bool lists_clients;     /* count the configured regions' clients, as EVT_CLIENT */
    bool polls_expiry;      /* of the JWTs of the accounts that have streams */
    bool saves_positions;   /* sample the consumers as often as an observer saves them */
    bool polls_watchers;    /* every 10 s, as EVT_WATCHER */
    size_t region_count;
};

/*
 * Start, after nats_lib_open(); connections are reported later, as EVT_CONN. The options and their
 * strings are copied.
 * Returns ST_OK; ST_INVALID, ST_UNSUPPORTED (tls_first), ST_NO_MEMORY, ST_IO; err names the region.
 */
enum fs_status nats_feed_open(struct nats_feed **out, const struct nats_feed_options *options,
                              struct err *err);

/*
 * Connect a region that was opened without URLs; this does not block. The endpoint is copied.
 * Returns as nats_feed_open(); ST_INVALID when the region is unknown or has a connection.
 */
enum fs_status nats_feed_connect(struct nats_feed *feed, const struct nats_endpoint *options,
                                 struct err *err);

/*
 * All servers of the region have reported their sizes: send the first request for its streams now,
 * without waiting for further servers. Does nothing once that request was sent.
 */
void nats_feed_list_now(struct nats_feed *feed, const char *region_name);

/* Every server has listed its streams: send the second request for their configs now. */
void nats_feed_list_again(struct nats_feed *feed);

/* Streams have changed: request configs and consumers from all regions at the next tick. */
void nats_feed_poll_again(struct nats_feed *feed);

/* The meta group has a new leader: poll the connected regions for it now. */
void nats_feed_poll_meta(struct nats_feed *feed);

/* Poll the watchers of each region now, unless a poll is under way. */
void nats_feed_poll_watchers(struct nats_feed *feed);

/* A run is changing streams: for some seconds, poll the configs of small regions at every interval. */
void nats_feed_follow_run(struct nats_feed *feed);

/* A run has ended: with lists_clients, sample clients and consumers more often for two minutes. */
void nats_feed_hurry_applications(struct nats_feed *feed);

/* A stream is fenced: poll the consumers of small regions from the next tick on, if none were polled. */
void nats_feed_want_consumers(struct nats_feed *feed);

/*
 * The busiest connections (core/formats/connections.h), sorted. CONNZ is requested only from this call, when it is
 * due: call it about once a second while they are displayed.
 *
 * Returns  a table that is valid until the next call or the close; NULL without memory.
 */
const struct connections *nats_feed_poll_connections(struct nats_feed *feed, int64_t mono_ns);

/*
 * Free the feed; no event follows. Accepts NULL. Waits at most wait_ms for the connections.
 * Returns ST_OK, or ST_TIMEOUT if one hangs in a blocking connect: it is abandoned and ends by
 * itself, and its login source is still in use.
 */
enum fs_status nats_feed_close(struct nats_feed *feed, int wait_ms);

/* Statistics of the loop queue from the threads to the loop. */
void nats_feed_read_figures(struct nats_feed *feed, struct loop_queue_figures *out);

#endif
