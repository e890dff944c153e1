/*
 * own_regions.c - list the regions that have farshore's own streams, and remember which are silent.
 *
 * Why:   a frozen region's connection stays up for a long time, and each request to it would time out.
 * See:   include/farshore/actions/own_regions.h
 */
#include "farshore/actions/own_regions.h"

#include <stdlib.h>
#include <string.h>

#include "api_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"

#define SILENT_NS (10 * NS_PER_S)

static bool has_own_streams(const struct api_link *link)
{
    return link->use == API_USE_APP && link->position == 0 && !link->is_hub;
}

static struct api_link *find_link(struct api_pool *pool, const char *region)
{
    for (size_t i = 0; i < pool->link_count && region != NULL; i++) {
        if (has_own_streams(&pool->links[i]) && strcmp(pool->links[i].region, region) == 0) {
            return &pool->links[i];
        }
    }
    return NULL;
}

bool own_regions_are_many(const struct api *api)
{
    return strategy_is_across_domains(api_strategy(api));
}

struct own_regions own_regions_configured(struct api *api)
{
    struct own_regions all = {0};
    for (size_t i = 0; api != NULL && i < api->pool->link_count; i++) {
        const struct api_link *link = &api->pool->links[i];
        if (has_own_streams(link) && all.count < OWN_REGIONS_MOST) {
            all.names[all.count++] = link->region;
        }
    }
    qsort((void *)all.names, all.count, sizeof(all.names[0]), text_compare_items);
    return all;
}

struct own_regions own_regions_all(struct api *api, const char *region)
{
    const struct own_regions all =
        own_regions_are_many(api) ? own_regions_configured(api) : (struct own_regions){0};
    return all.count > 0 ? all : (struct own_regions){.names = {region}, .count = 1};
}

bool own_region_is_connected(struct api *api, const char *region)
{
    (void)api_route_to(api, region); /* waits for the first connection attempt */
    LOCK_SCOPE(&api->pool->mutex);
    const struct api_link *link = find_link(api->pool, region);
    return link != NULL && link->is_up;
}

bool own_region_responds(struct api *api, const char *region)
{
    if (!own_region_is_connected(api, region)) {
        return false;
    }
    LOCK_SCOPE(&api->pool->mutex);
    const struct api_link *link = find_link(api->pool, region);
    return link != NULL && clock_mono_ns() >= link->silent_until_ns;
}

void own_region_note(struct api *api, const char *region, bool is_silent)
{
    if (!own_regions_are_many(api)) {
        return;
    }
    LOCK_SCOPE(&api->pool->mutex);
    struct api_link *link = find_link(api->pool, region);
    if (link != NULL) {
        link->silent_until_ns = is_silent ? clock_mono_ns() + SILENT_NS : 0;
    }
}

static struct own_regions select_regions(struct api *api, const struct own_regions *all,
                                         bool (*is_wanted)(struct api *api, const char *region))
{
    struct own_regions some = {0};
    for (size_t i = 0; i < all->count; i++) {
        if (is_wanted(api, all->names[i])) {
            some.names[some.count++] = all->names[i];
        }
    }
    return some.count > 0 ? some : *all;
}

struct own_regions own_regions_responding(struct api *api, const char *region)
{
    const struct own_regions all = own_regions_all(api, region);
    if (all.count == 1) {
        return all;
    }
    const struct own_regions connected = select_regions(api, &all, own_region_is_connected);
    return select_regions(api, &connected, own_region_responds);
}
