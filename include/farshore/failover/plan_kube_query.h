/*
 * plan_kube_query.h - review and dry-run a plan's Kubernetes requests with the operator's context.
 *
 * The queries run on threads of their own, beside the caller's other queries, and change nothing.
 */
#ifndef FARSHORE_FAILOVER_PLAN_KUBE_QUERY_H
#define FARSHORE_FAILOVER_PLAN_KUBE_QUERY_H

#include "farshore/config/config_types.h"
#include "farshore/core/plan/plan_kube_facts.h"

struct plan_kube_query;

/* Start the queries. config and plan must outlive them. NULL: there is nothing to query, or no memory. */
struct plan_kube_query *plan_kube_begin(const struct config *config, const struct plan *plan);

/*
 * Wait for the results and free the query. The deadline is 4 s after the start for Kubernetes-only
 * verbs, and 2 s for all others.
 *
 * Returns the results, which the caller frees with free(); NULL if query is NULL.
 */
struct kube_facts *plan_kube_finish(struct plan_kube_query *query);

#endif
