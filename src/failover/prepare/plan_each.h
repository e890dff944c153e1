/*
 * plan_each.h - a question about each stream of a plan, some at a time.
 *
 * Over a WAN thousands of answers one after the other would take minutes.
 */
#ifndef FARSHORE_FAILOVER_PLAN_EACH_H
#define FARSHORE_FAILOVER_PLAN_EACH_H

#include <stdatomic.h>

#include "farshore/actions/api.h"
#include "farshore/core/plan.h"

struct plan_each {
    struct api *api;
    const struct plan *plan;
    /* Called for each stream, on several threads. False: nobody answered. */
    bool (*ask)(struct plan_each *each, uint32_t stream);
    void *context;
    atomic_uint next, silences; /* begin at 0 */
};

/* Returns when all were asked, or too many silences say that nobody answers. questions: about how many. */
void plan_ask_each(struct plan_each *each, size_t questions);

#endif
