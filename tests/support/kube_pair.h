/*
 * kube_pair.h - two Kubernetes clusters, in rg1 and rg2, as the events that a feed would post.
 *
 * The primary runs a small shop. The standby has the same objects, with most workloads scaled down.
 */
#ifndef FARSHORE_TESTS_KUBE_PAIR_H
#define FARSHORE_TESTS_KUBE_PAIR_H

#include "farshore/core/views/view_kube.h"

struct kube_feed {
    void (*put)(struct event event); /* stamps the event and applies it */
    int64_t at_ns;                   /* the wall clock, for the ages of backups and secrets */
    bool has_operators;              /* Velero, Argo CD, External Secrets and Istio */
    bool restores;                   /* a failover includes the restore step */
};

/* The configuration and the objects. Nothing counts as listed before the first kube_feed_poll(). */
void kube_feed_start(const struct kube_feed *feed);

/* One polling round of a cluster. Its lists fail unless the API server is OK. */
void kube_feed_poll(const struct kube_feed *feed, const char *region, enum kube_api_state api);

/* A Deployment in the namespace `shop`. */
void kube_feed_workload(const struct kube_feed *feed, const char *region, const char *name,
                        int64_t ready, int64_t replicas, const char *images);

void kube_feed_delete(const struct kube_feed *feed, const char *region, enum kube_kind kind,
                      const char *name);

#endif
