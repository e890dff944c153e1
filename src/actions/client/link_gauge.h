/*
 * link_gauge.h - the throughput and backlog of each direction between two regions, from GATEWAYZ.
 *
 * A region is 0 or 1, and a direction has the number of the region that receives.
 */
#ifndef FARSHORE_ACTIONS_LINK_GAUGE_H
#define FARSHORE_ACTIONS_LINK_GAUGE_H

#include "farshore/base/duration.h"
#include "farshore/core/util/gateway_queue.h"
#include "farshore/core/util/json_decode.h"

#define LINK_SENDERS_MOST 64           /* further servers of a region are not measured */
#define LINK_POLL_NS (800 * NS_PER_MS) /* of each region */

/* A server's one outbound connection. */
struct link_sender {
    char id[128]; /* 56 characters, or up to 111 with a post-quantum key */
    struct gateway_sent sent;
    int64_t sent_ns; /* monotonic: when the sender last replied; 0 never */
    struct gateway_queue queue;
};

struct link_gauge {
    const char *regions[2];
    int64_t answered_ns[2];
    struct link_sender senders[2][LINK_SENDERS_MOST]; /* by direction */
};

/* Take the GATEWAYZ replies of a region's servers, one on each line. Other regions' are ignored. */
void link_gauge_take(struct link_gauge *gauge, size_t region, struct json_span replies,
                     int64_t now_ns);

/* Zero for what no server has reported lately. */
struct link_load link_gauge_load(const struct link_gauge *gauge, size_t direction, int64_t now_ns);

bool link_gauge_has_both(const struct link_gauge *gauge, int64_t now_ns);

#endif
