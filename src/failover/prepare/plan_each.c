/*
 * plan_each.c - a few threads, each of which takes the next stream.
 *
 * See:   plan_each.h
 */
#include "plan_each.h"

#include "farshore/base/thread.h"

#define WORKERS 32
#define TIMEOUTS_MAX 16

static void *worker_main(void *context)
{
    struct plan_each *each = context;
    for (unsigned at = atomic_fetch_add(&each->next, 1);
         at < each->plan->stream_count && atomic_load(&each->silences) < TIMEOUTS_MAX;
         at = atomic_fetch_add(&each->next, 1)) {
        if (!each->ask(each, at)) {
            atomic_fetch_add(&each->silences, 1);
        }
    }
    return NULL;
}

void plan_query_each(struct plan_each *each, size_t questions)
{
    pthread_t threads[WORKERS - 1]; /* the calling thread is a worker too */
    size_t started = 0;
    while (started < WORKERS - 1 && started + 1 < questions &&
           thread_start(&threads[started], worker_main, each, NULL) == ST_OK) {
        started++;
    }
    (void)worker_main(each);
    while (started > 0) {
        pthread_join(threads[--started], NULL);
    }
}
