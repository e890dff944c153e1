/*
 * own_regions.h - the regions in which farshore's own streams are read and written.
 *
 * A super-cluster has them once. Across JetStream domains, each domain has its own.
 *
 * Thread  any but the event loop's: the first call waits up to 2 s for each region's connection.
 * Source  docs/variants/domains.md "The lock and the observer"
 */
#ifndef FARSHORE_ACTIONS_OWN_REGIONS_H
#define FARSHORE_ACTIONS_OWN_REGIONS_H

#include <stddef.h>

#define OWN_REGIONS_MOST 16

struct api;

/* Sorted by name. The names are valid until api_close(). There is always at least one. */
struct own_regions {
    const char *names[OWN_REGIONS_MOST];
    size_t count;
};

/* Every domain's region. Without domains only `region`, the lock region, which may be NULL for any. */
struct own_regions own_regions_all(struct api *api, const char *region);

/* Every region that has an operator.app login. There may be none. */
struct own_regions own_regions_configured(struct api *api);

/* own_regions_all(), without those that own_region_responds() rules out, unless it rules out all. */
struct own_regions own_regions_responding(struct api *api, const char *region);

/* False if the region is not connected, or its streams were silent within the last 10 s. */
bool own_region_responds(struct api *api, const char *region);

bool own_region_is_connected(struct api *api, const char *region);

/* Record whether the region's streams have just let a request time out, so that no other request waits too. */
void own_region_note(struct api *api, const char *region, bool is_silent);

/* Has each region a lock, a state bucket and a journal of its own? */
bool own_regions_are_many(const struct api *api);

#endif
