/*
 * plan_gather.h - all facts of a dry run, for `plan` and `check`. Nothing is changed.
 */
#ifndef FARSHORE_FAILOVER_PLAN_GATHER_H
#define FARSHORE_FAILOVER_PLAN_GATHER_H

#include "farshore/connect/dns_records.h"
#include "farshore/failover/plan_query.h"
#include "farshore/failover/plan_request.h"

struct plan_sources {
    const struct options *options;
    const struct config *config;
    const struct plan_asked *asked;
    struct api *api;             /* the operator's logins; NULL if none is usable */
    const char *why_no_api;      /* may be NULL */
    bool is_unarmed;             /* the operator's Kubernetes contexts are not used either */
    struct dns_records *records; /* NULL if DNS is not changed */
    struct dns_readings *reported;
    struct plan_listener listener;
};

struct plan_gathered {
    struct plan_facts facts; /* borrows from the members below, and from the sources */
    struct plan_live_facts received;
    struct plan_here here;
};

/* Overwrites *out. Blocks while it queries, unless the sources are unarmed; the model must not change. */
void plan_gather(const struct model *model, const struct plan_sources *sources,
                 struct plan_gathered *out);
void plan_gathered_end(struct plan_gathered *gathered);

#endif
