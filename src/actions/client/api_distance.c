/*
 * api_distance.c - the round trip to the servers, and independent requests that share one.
 *
 * Why:   an operator may be 150 ms from the servers, and then the serial round trips are a run's time.
 * How:   each connection keeps its quickest reply, which is the distance without the servers' work.
 *        Near the servers a thread costs more than the wait that it saves, so work runs in order there.
 * See:   include/farshore/actions/api.h; tests/integration/keep_names/distance.py
 */
#include "api_impl.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"

#define NEAR_NS (2 * NS_PER_MS)
#define THREADS_MOST 16

int64_t api_shortest_trip_ns(const struct api_pool *pool, const char *region)
{
    int64_t own_ns = 0, any_ns = 0;
    for (const struct api_link *link = pool->links; link < pool->links + pool->link_count; link++) {
        int64_t trip_ns = link->round_trip_ns;
        if (trip_ns > 0) {
            any_ns = any_ns == 0 || trip_ns < any_ns ? trip_ns : any_ns;
            bool is_shorter = text_equal(link->region, region) && (own_ns == 0 || trip_ns < own_ns);
            own_ns = is_shorter ? trip_ns : own_ns;
        }
    }
    return own_ns > 0 ? own_ns : any_ns;
}

int64_t api_round_trip_ns(struct api *api, const char *region)
{
    if (api == NULL) {
        return 0;
    }
    LOCK_SCOPE(&api->pool->mutex);
    return api_shortest_trip_ns(api->pool, region);
}

bool api_is_far(const struct api_pool *pool)
{
    for (size_t i = 0; i < pool->link_count; i++) {
        if (api_shortest_trip_ns(pool, pool->links[i].region) >= NEAR_NS) {
            return true;
        }
    }
    return api_shortest_trip_ns(pool, NULL) == 0; /* nothing has replied yet */
}

struct part {
    void (*work)(void *context, size_t index);
    void *context;
    size_t index;
    pthread_t thread;
};

static void *run_part(void *context)
{
    const struct part *part = context;
    part->work(part->context, part->index);
    return NULL;
}

void api_together(struct api *api, size_t count, void (*work)(void *context, size_t index),
                  void *context)
{
    struct part parts[THREADS_MOST];
    size_t started = 0;
    bool is_far = false;
    if (api != NULL) {
        pthread_mutex_lock(&api->pool->mutex);
        is_far = api_is_far(api->pool);
        pthread_mutex_unlock(&api->pool->mutex);
    }
    for (; is_far && started + 1 < count && started < THREADS_MOST; started++) {
        struct part *part = &parts[started];
        *part = (struct part){.work = work, .context = context, .index = count - 1 - started};
        if (thread_start(&part->thread, run_part, part, NULL) != ST_OK) {
            break;
        }
    }
    for (size_t i = 0; i + started < count; i++) {
        work(context, i);
    }
    while (started > 0) {
        pthread_join(parts[--started].thread, NULL);
    }
}
