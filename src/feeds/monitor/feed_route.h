/*
 * feed_route.h - over whose connection a region is asked. Private to feeds, loop thread.
 */
#ifndef FARSHORE_FEEDS_FEED_ROUTE_H
#define FARSHORE_FEEDS_FEED_ROUTE_H

#include <stdbool.h>
#include <stdint.h>

struct nats_feed;
struct feed_region;

/* The region of a cluster; FEED_NO_REGION when unknown. */
int feed_find_region(const struct nats_feed *feed, const char *cluster);

/* Is the region's own connection up? */
bool feed_way_is_up(const struct feed_region *region);

/* The index of the region whose connection is asked next; FEED_NO_REGION none. */
int feed_way_choose(const struct feed_region *region, int64_t now_ns);

/* A question left, a server of the region answered, a connection came or went. */
void feed_way_asked(struct feed_region *region, int via, int64_t now_ns);
void feed_way_answered(struct feed_region *region, int via);
void feed_way_anew(struct nats_feed *feed, int via);

#endif
