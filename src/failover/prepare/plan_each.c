/*
 * plan_each.c - a few threads, each of which takes the next stream.
 *
 * See:   plan_each.h
 */
#include "plan_each.h"

#include "farshore/base/thread.h"

#define ASKERS 16
#define SILENCES_MOST ASKERS

static void *ask_entry(void *context)
{
    struct plan_each *each = context;
    for (unsigned at = atomic_fetch_add(&each->next, 1);
         at < each->plan->stream_count && atomic_load(&each->silences) < SILENCES_MOST;
         at = atomic_fetch_add(&each->next, 1)) {
        if (!each->ask(each, at)) {
            atomic_fetch_add(&each->silences, 1);
        }
    }
    return NULL;
}

void plan_ask_each(struct plan_each *each, size_t questions)
{
    pthread_t threads[ASKERS - 1]; /* and this one */
    size_t started = 0;
    while (started < ASKERS - 1 && started + 1 < questions &&
           thread_start(&threads[started], ask_entry, each, NULL) == ST_OK) {
        started++;
    }
    (void)ask_entry(each);
    while (started > 0) {
        pthread_join(threads[--started], NULL);
    }
}
