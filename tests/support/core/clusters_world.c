/*
 * clusters_world.c - Kubernetes clusters for tests.
 */
#include "clusters_world.h"

#include "support/cmocka_all.h"

struct evt_kube_config clusters_config(void)
{
    return (struct evt_kube_config){.interval_ns = 10 * NS_PER_S,
                                    .timeout_ns = 5 * NS_PER_S,
                                    .namespaces = "shop",
                                    .velero_namespace = "velero",
                                    .velero_objective_ns = 60 * NS_PER_MINUTE,
                                    .argocd_namespace = "argocd",
                                    .failover_scales = true};
}

void clusters_configure(struct world *world, struct evt_kube_config config)
{
    world_post(world, &(struct event){.type = EVT_KUBE_CONFIG, .u.kube_config = config});
    POST(world, EVT_KUBE_CLUSTER, kube_cluster, "rg1", .context = "east");
    POST(world, EVT_KUBE_CLUSTER, kube_cluster, "rg2", .context = "west");
}

void clusters_poll(struct world *world, const char *region, bool is_with_velero)
{
    POST(world, EVT_KUBE_API, kube_api, .region = region, .state = KUBE_API_OK,
         .version = "v1.31.2", .rtt_ns = 2 * NS_PER_MS);
    for (enum kube_kind kind = KUBE_NODE; kind < KUBE_KINDS; kind++) {
        bool is_velero = kind == KUBE_BACKUP || kind == KUBE_BACKUP_LOCATION ||
                         kind == KUBE_SCHEDULE || kind == KUBE_RESTORE;
        POST(world, EVT_KUBE_LIST, kube_list, .region = region, .kind = kind,
             .state = is_velero && !is_with_velero ? KUBE_LIST_NOT_INSTALLED : KUBE_LIST_OK);
    }
}

void clusters_fail(struct world *world, const char *region, enum kube_api_state state)
{
    POST(world, EVT_KUBE_API, kube_api, .region = region, .state = state, .rtt_ns = -1);
    for (enum kube_kind kind = KUBE_NODE; kind < KUBE_KINDS; kind++) {
        POST(world, EVT_KUBE_LIST, kube_list, .region = region, .kind = kind,
             .state = KUBE_LIST_FAILED);
    }
}

void clusters_deploy(struct world *world, const char *region, const char *name, int64_t replicas,
                     int64_t ready, const char *image)
{
    POST(world, EVT_KUBE_WORKLOAD, kube_workload, .ref = SHOP(region, KUBE_DEPLOYMENT, name),
         .replicas = replicas, .ready = ready, .images = image, .application = "shop");
}

void clusters_back_up(struct world *world, const char *region, const char *name, const char *phase,
                      int64_t age_ns)
{
    POST(world, EVT_KUBE_BACKUP, kube_backup, .ref = {region, KUBE_BACKUP, "velero", name},
         .phase = phase, .schedule = "hourly", .location = "default",
         .started_at_ns = world->at_ns - age_ns,
         .completed_at_ns = world->at_ns - age_ns + NS_PER_S);
}

struct evt_kube_app clusters_app(const char *region, const char *revision)
{
    return (struct evt_kube_app){.ref = {region, KUBE_APPLICATION, "argocd", "shop"},
                                 .sync = "Synced",
                                 .health = "Healthy",
                                 .revision = revision,
                                 .target_namespace = "shop"};
}

struct evt_kube_secret clusters_secret(const struct world *world, const char *region,
                                       int64_t age_ns)
{
    return (struct evt_kube_secret){.ref = SHOP(region, KUBE_EXTERNAL_SECRET, "db"),
                                    .is_ready = true,
                                    .refreshed_at_ns = world->at_ns - age_ns,
                                    .refresh_interval_ns = 60 * NS_PER_MINUTE};
}

void clusters_begin(struct world *world)
{
    clusters_configure(world, clusters_config());
    for (unsigned i = 0; i < 2; i++) {
        const char *region = world_region_name(3 * i);
        POST(world, EVT_KUBE_NODE, kube_node, .ref = {region, KUBE_NODE, NULL, "n1"},
             .is_ready = true);
        POST(world, EVT_KUBE_NODE, kube_node, .ref = {region, KUBE_NODE, NULL, "n2"},
             .is_ready = true);
        clusters_deploy(world, region, "web", i == 0 ? 2 : 0, i == 0 ? 2 : 0, "web:1");
        clusters_deploy(world, region, "api", i == 0 ? 3 : 1, i == 0 ? 3 : 1, "api:1");
        clusters_back_up(world, region, "b1", "Completed", 20 * NS_PER_MINUTE);
        POST(world, EVT_KUBE_LOCATION, kube_location,
             .ref = {region, KUBE_BACKUP_LOCATION, "velero", "default"}, .phase = "Available");
        world_post(world, &(struct event){.type = EVT_KUBE_APP,
                                          .u.kube_app = clusters_app(region, "abc")});
        world_post(world,
                   &(struct event){.type = EVT_KUBE_SECRET,
                                   .u.kube_secret = clusters_secret(world, region, NS_PER_MINUTE)});
        clusters_poll(world, region, true);
    }
}

struct kube_view clusters_view(const struct world *world, const char *region)
{
    struct kube_view view;
    assert_true(view_kube(world->model, view_kube_region(world->model, region), &view));
    return view;
}
