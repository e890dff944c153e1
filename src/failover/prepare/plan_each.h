/*
 * plan_each.h - run a query for each stream of a plan, several in parallel.
 *
 * Over a WAN, thousands of sequential requests would take minutes.
 */
#ifndef FARSHORE_FAILOVER_PLAN_EACH_H
#define FARSHORE_FAILOVER_PLAN_EACH_H

#include <stdatomic.h>

#include "farshore/actions/api.h"
#include "farshore/core/plan/plan.h"

struct plan_each {
    struct api *api;
    const struct plan *plan;
    /* Called for each stream, on several threads. Returns false if no server replied. */
    bool (*ask)(struct plan_each *each, uint32_t stream);
    void *context;
    atomic_uint next, silences; /* the next stream, and the timeouts so far; both start at 0 */
};

/* Returns when all streams were queried, or early after too many timeouts. `questions` estimates
 * the number of queries, and limits the number of threads. */
void plan_query_each(struct plan_each *each, size_t questions);

#endif
