/*
 * kube_feed.h - the state of one Kubernetes cluster, as the events of core/events/events_kube.h.
 *
 * The feed sends only GET requests, each with a deadline and a size limit, and never requests a Secret.
 * Each kind of object is polled independently, so a slow or forbidden one delays no other.
 *
 * Thread  the loop's only; events reach the sink there too.
 */
#ifndef FARSHORE_FEEDS_KUBE_FEED_H
#define FARSHORE_FEEDS_KUBE_FEED_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/events/event.h"

struct ev_loop;
struct kube_client;
struct kube_feed;

/* Which kinds a feed reads. If Argo CD has a cluster of its own, another feed reads its kinds. */
enum kube_feed_part {
    KUBE_FEED_ALL,
    KUBE_FEED_ARGOCD,
    KUBE_FEED_WITHOUT_ARGOCD,
};

/* The client and the texts must outlive the feed. */
struct kube_feed_options {
    struct ev_loop *loop;
    struct event_sink sink;
    struct kube_client *client;
    const char *region;
    const char *const *namespaces; /* of workloads and External Secrets */
    size_t namespace_count;
    const char *velero_namespace, *argocd_namespace;
    const char *nack_namespace; /* NULL none */
    enum kube_feed_part part;
    int64_t interval_ns;
    int64_t timeout_ns; /* of one request */
};

/* Start polling; this does not block. Returns ST_OK, ST_NO_MEMORY or ST_UNSUPPORTED. */
enum fs_status kube_feed_open(struct kube_feed **out, const struct kube_feed_options *options,
                              struct err *err);

/* Report this clean text, which must outlive the feed, with each successful health check from now on. */
void kube_feed_set_warning(struct kube_feed *feed, const char *warning);

/* Cancel all requests; no event follows. NULL is fine. */
void kube_feed_close(struct kube_feed *feed);

/* Report a cluster that has no feed because its client cannot be opened. `detail` is clean text. */
void kube_feed_report_error(const struct kube_feed_options *options, const char *detail);

#endif
