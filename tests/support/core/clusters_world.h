/*
 * clusters_world.h - Kubernetes clusters in rg1 and rg2 of a world, posted as the feed would post them.
 */
#ifndef FARSHORE_TESTS_CORE_CLUSTERS_WORLD_H
#define FARSHORE_TESTS_CORE_CLUSTERS_WORLD_H

#include "farshore/core/views/view_kube.h"
#include "world.h"

#define SHOP(region, kind, name) {(region), (kind), "shop", (name)}
#define POST(world, of_type, body, ...)                                                            \
    world_post((world), &(struct event){.type = (of_type), .u.body = {__VA_ARGS__}})

/* Polls every 10 s with a timeout of 5 s, wants a backup an hour, and scales in a failover. */
struct evt_kube_config clusters_config(void);

/* The configuration and both clusters, which have not been polled yet. */
void clusters_configure(struct world *world, struct evt_kube_config config);

/* A health check that is OK, and a complete list of each kind; of Velero's only if is_with_velero. */
void clusters_poll(struct world *world, const char *region, bool is_with_velero);

/* A round in which the API server has this fault and every list fails. */
void clusters_fail(struct world *world, const char *region, enum kube_api_state state);

/* A Deployment in the namespace "shop". */
void clusters_deploy(struct world *world, const char *region, const char *name, int64_t replicas,
                     int64_t ready, const char *image);

/* A Backup of the schedule "hourly" that started this long ago and took a second. */
void clusters_back_up(struct world *world, const char *region, const char *name, const char *phase,
                      int64_t age_ns);

/* A synced and healthy Application "shop", and a ready ExternalSecret "shop/db" with an interval of an hour. */
struct evt_kube_app clusters_app(const char *region, const char *revision);
struct evt_kube_secret clusters_secret(const struct world *world, const char *region,
                                       int64_t age_ns);

/* Configure, fill and poll a healthy active-passive pair: api has 3 and 1 replicas, web 2 and 0. */
void clusters_begin(struct world *world);

struct kube_view clusters_view(const struct world *world, const char *region);

#endif
