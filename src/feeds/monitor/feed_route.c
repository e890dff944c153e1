/*
 * feed_route.c - choose the connection over which a region is polled.
 *
 * Why:   a connection may be up but silent for seconds, because its server hangs or its loss is not
 *        detected yet. The region's other servers can still answer.
 * How:   the region's own connection is preferred, then the one used last, then any other. A route
 *        is silent after two round trips without a reply (at most 2 s, but at least an interval).
 *        When all are silent, each is tried in turn.
 * Rules: only one other route is used at a time. A silent own connection still gets the link
 *        request, so that its recovery is seen. A reconnect clears the silence.
 * See:   feed_request.c; docs/develop/architecture.md "Polling"; tests/unit/feeds/monitor/test_feed_route.c
 */
#include <string.h>

#include "farshore/base/duration.h"
#include "feed_impl.h"

#define SILENT_MOST_NS (2 * NS_PER_S)

int feed_find_region(const struct nats_feed *feed, const char *cluster)
{
    int count = atomic_load(&feed->region_count);
    for (int i = 0; i < count; i++) {
        if (strcmp(feed->regions[i].name, cluster) == 0) {
            return i;
        }
    }
    return FEED_NO_REGION;
}

static bool is_up(const struct nats_feed *feed, int via)
{
    return via != FEED_NO_REGION && atomic_load(&feed->regions[via].link.is_up);
}

bool feed_route_is_up(const struct feed_region *region)
{
    return is_up(region->feed, region->index);
}

/* Up, and not silent. */
static bool is_good(const struct feed_region *region, int via, int64_t now_ns)
{
    int64_t limit_ns = 2 * feed_rtt_worst(region);
    limit_ns = limit_ns > SILENT_MOST_NS ? SILENT_MOST_NS : limit_ns;
    limit_ns = limit_ns < region->feed->interval_ns ? region->feed->interval_ns : limit_ns;
    /* A tick may come a little early. */
    return is_up(region->feed, via) && (region->asked_ns[via] == 0 ||
                                        now_ns - region->asked_ns[via] < limit_ns - limit_ns / 16);
}

int feed_route_choose(const struct feed_region *region, int64_t now_ns)
{
    const struct nats_feed *feed = region->feed;
    int count = atomic_load(&feed->region_count);
    if (is_good(region, region->index, now_ns)) {
        return region->index;
    }
    if (is_good(region, region->via, now_ns)) {
        return region->via;
    }
    for (int i = 0; i < count; i++) {
        if (is_good(region, i, now_ns)) {
            return i;
        }
    }
    for (int step = 1; step <= count; step++) {
        int next = (region->via + step) % count;
        if (is_up(feed, next)) {
            return next;
        }
    }
    return FEED_NO_REGION;
}

void feed_route_asked(struct feed_region *region, int via, int64_t now_ns)
{
    if (region->asked_ns[via] == 0) {
        region->asked_ns[via] = now_ns;
    }
}

void feed_route_answered(struct feed_region *region, int via)
{
    region->asked_ns[via] = 0;
}

void feed_route_reset(struct nats_feed *feed, int via)
{
    for (int i = 0; i < atomic_load(&feed->region_count); i++) {
        feed->regions[i].asked_ns[via] = 0;
    }
}
