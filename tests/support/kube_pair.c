/*
 * kube_pair.c - two Kubernetes clusters as the events that a feed would post.
 */
#include "kube_pair.h"

#include <stdio.h>

#include "farshore/base/duration.h"

#define PUT(of_type, member, ...)                                                                  \
    feed->put((struct event){.type = (of_type), .u.member = {__VA_ARGS__}})

void kube_feed_workload(const struct kube_feed *feed, const char *region, const char *name,
                        int64_t ready, int64_t replicas, const char *images)
{
    PUT(EVT_KUBE_WORKLOAD, kube_workload, .ref = {region, KUBE_DEPLOYMENT, "shop", name},
        .ready = ready, .replicas = replicas, .images = images,
        .application = feed->has_operators ? "shop" : NULL);
}

void kube_feed_delete(const struct kube_feed *feed, const char *region, enum kube_kind kind,
                      const char *name)
{
    PUT(EVT_KUBE_GONE, kube_gone, .ref = {region, kind, "shop", name});
}

static void put_operators(const struct kube_feed *feed, const char *region)
{
    PUT(EVT_KUBE_BACKUP, kube_backup, .ref = {region, KUBE_BACKUP, "velero", "hourly-0248"},
        .phase = "Completed", .location = "default",
        .started_at_ns = feed->at_ns - 14 * NS_PER_MINUTE,
        .completed_at_ns = feed->at_ns - 13 * NS_PER_MINUTE);
    PUT(EVT_KUBE_LOCATION, kube_location,
        .ref = {region, KUBE_BACKUP_LOCATION, "velero", "default"}, .phase = "Available",
        .is_default = true);
    PUT(EVT_KUBE_SCHEDULE, kube_schedule, .ref = {region, KUBE_SCHEDULE, "velero", "hourly"},
        .phase = "Enabled", .cron = "48 * * * *");
    PUT(EVT_KUBE_APP, kube_app, .ref = {region, KUBE_APPLICATION, "argocd", "shop"},
        .sync = "Synced", .health = "Healthy", .is_automated = true, .self_heals = true,
        .revision = "4f2a9c1d0b7e55aa31c9d2e8f6b04a7713c5d9e0");
    PUT(EVT_KUBE_SECRET, kube_secret, .ref = {region, KUBE_EXTERNAL_SECRET, "shop", "database"},
        .is_ready = true, .store = "vault", .refreshed_at_ns = feed->at_ns - 5 * NS_PER_MINUTE,
        .refresh_interval_ns = 60 * NS_PER_MINUTE);
    PUT(EVT_KUBE_SECRET_STORE, kube_secret_store,
        .ref = {region, KUBE_CLUSTER_SECRET_STORE, NULL, "vault"}, .is_ready = true);
    PUT(EVT_KUBE_GATEWAY, kube_gateway, .ref = {region, KUBE_GATEWAY, "shop", "public"},
        .hosts = "api.example.org", .ports = "443/HTTPS");
}

void kube_feed_start(const struct kube_feed *feed)
{
    PUT(EVT_KUBE_CONFIG, kube_config, .interval_ns = 10 * NS_PER_S, .timeout_ns = 5 * NS_PER_S,
        .namespaces = "shop", .velero_namespace = "velero", .argocd_namespace = "argocd",
        .velero_objective_ns = 120 * NS_PER_MINUTE, .failover_scales = true,
        .failover_restores = feed->restores);
    for (int i = 0; i < 2; i++) {
        const char *region = i == 0 ? "rg1" : "rg2";
        PUT(EVT_KUBE_CLUSTER, kube_cluster, .region = region, .context = "viewer");
        for (int node = 1; node <= 3; node++) {
            char name[32];
            (void)snprintf(name, sizeof(name), "%s-node-%d", region, node);
            PUT(EVT_KUBE_NODE, kube_node, .ref = {region, KUBE_NODE, NULL, name}, .is_ready = true);
        }
        kube_feed_workload(feed, region, "api", i == 0 ? 3 : 1, i == 0 ? 3 : 1, "shop/api:1.4.2");
        kube_feed_workload(feed, region, "web", 2, 2, "proxy:1.2 shop/web:7.0");
        kube_feed_workload(feed, region, "worker", i == 0 ? 4 : 0, i == 0 ? 4 : 0, "shop/job:2.1");
        if (feed->has_operators) {
            put_operators(feed, region);
        }
    }
}

void kube_feed_poll(const struct kube_feed *feed, const char *region, enum kube_api_state api)
{
    bool is_up = api == KUBE_API_OK;

    PUT(EVT_KUBE_API, kube_api, .region = region, .state = api, .version = is_up ? "v1.31.2" : NULL,
        .rtt_ns = is_up ? 12 * NS_PER_MS : -1,
        .detail = api == KUBE_API_UNREACHABLE ? "connection refused" : NULL);
    for (enum kube_kind kind = 0; kind < KUBE_KINDS; kind++) {
        bool is_installed = feed->has_operators || kind <= KUBE_STATEFULSET;
        PUT(EVT_KUBE_LIST, kube_list, .region = region, .kind = kind,
            .state = !is_up         ? KUBE_LIST_FAILED
                     : is_installed ? KUBE_LIST_OK
                                    : KUBE_LIST_NOT_INSTALLED);
    }
}
