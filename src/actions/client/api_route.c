/*
 * api_route.c - by whose connection farshore's own streams are asked.
 *
 * Why:   they live in one region, and every region's servers lead there. After a switchover the region that is
 *        asked by habit may be the one that dies.
 * See:   api_impl.h; src/feeds/kv/own_route.c does the same for those who only look
 */
#include "api_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#define FIRST_NS (2 * NS_PER_S) /* for a connection that is only being made; once */

const char *api_way_to(struct api *api, const char *region)
{
    int64_t until_ns = clock_mono_ns() + FIRST_NS;
    pthread_mutex_lock(&api->pool->mutex);
    struct api_link *own = region != NULL ? api_find_link(api, region, false) : NULL;
    while (own != NULL && !own->is_up && !own->is_awaited && own->status.reason[0] == '\0' &&
           api_wait_until(api->pool, until_ns)) {
    }
    bool is_up = own != NULL && own->is_up && text_equal(own->region, region);
    if (own != NULL) {
        own->is_awaited = true;
    }
    const struct api_link *any = api_find_link(api, NULL, false);
    bool is_other = !is_up && any != NULL && any->is_up;
    pthread_mutex_unlock(&api->pool->mutex);
    return is_other ? NULL : region;
}

const char *api_way_beside(struct api *api, const char *region)
{
    const char *other = NULL;
    if (api == NULL) {
        return NULL;
    }
    pthread_mutex_lock(&api->pool->mutex);
    for (size_t i = 0; i < api->pool->link_count && other == NULL; i++) {
        const struct api_link *link = &api->pool->links[i];
        bool is_it = link->use == API_USE_APP && link->is_up && !text_equal(link->region, region);
        other = is_it ? link->region : NULL;
    }
    pthread_mutex_unlock(&api->pool->mutex);
    return other;
}
