/*
 * kube_tables.c - how the Kubernetes rows are stored in a snapshot, and what a snapshot must satisfy.
 */
#include "kube_tables.h"

#include "farshore/base/text.h"

#define ROW struct evt_kube_config
static const struct state_field config_columns[] = {
    COLUMN("interval_ns", interval_ns, STATE_I64),
    COLUMN("timeout_ns", timeout_ns, STATE_I64),
    COLUMN("namespaces", namespaces, STATE_RAW),
    COLUMN("velero_namespace", velero_namespace, STATE_TEXT),
    COLUMN("velero_schedule", velero_schedule, STATE_TEXT),
    COLUMN("velero_objective_ns", velero_objective_ns, STATE_I64),
    COLUMN("argocd_namespace", argocd_namespace, STATE_TEXT),
    COLUMN("argocd_applications", argocd_applications, STATE_RAW),
    COLUMN("failover_restores", failover_restores, STATE_BOOL),
    COLUMN("failover_scales", failover_scales, STATE_BOOL),
    COLUMN_ADDED("failover_freezes", failover_freezes, STATE_BOOL),
    COLUMN_ADDED("has_hub", has_hub, STATE_BOOL),
    COLUMN_ADDED("argocd_destinations", argocd_destinations, STATE_RAW),
    COLUMN_ADDED("nack", nack, STATE_TEXT),
};
#undef ROW

const struct state_table kube_config_table = {
    .id = 26,
    .name = "kube_config",
    FIELDS(config_columns),
    ARRAY(struct model, kube.config, kube.config_count, kube.config_capacity),
    .most = 1,
};

#define ROW struct evt_kube_replicas
static const struct state_field replicas_columns[] = {
    COLUMN("namespace", namespace, STATE_TEXT),
    COLUMN("name", name, STATE_TEXT),
    COLUMN("count", count, STATE_I64),
};
#undef ROW

const struct state_table kube_replicas_table = {
    .id = 27,
    .name = "kube_replicas",
    FIELDS(replicas_columns),
    ARRAY(struct model, kube.replicas, kube.replicas_count, kube.replicas_capacity),
    .most = KUBE_OBJECTS_MOST,
};

#define ROW struct kube_cluster_row
static const struct state_field cluster_columns[] = {
    COLUMN_REF("region", region, region_table),
    COLUMN("context", context, STATE_TEXT),
    COLUMN_ENUM("api", api, names_kube_api_state),
    COLUMN("version", version, STATE_TEXT),
    COLUMN("detail", detail, STATE_TEXT),
    COLUMN("rtt_ns", rtt_ns, STATE_I64),
    COLUMN("checked_mono_ns", checked_mono_ns, STATE_TIME),
    COLUMN("response_mono_ns", response_mono_ns, STATE_TIME),
    COLUMN_ADDED("server", server, STATE_TEXT),
};
#undef ROW

const struct state_table kube_cluster_table = {
    .id = 28,
    .name = "kube_cluster",
    FIELDS(cluster_columns),
    ARRAY(struct model, kube.clusters, kube.cluster_count, kube.cluster_capacity),
    LIMIT(limits.regions),
};

#define ROW struct kube_list_row
static const struct state_field list_columns[] = {
    COLUMN_ENUM("kind", kind, names_kube_kind),
    COLUMN_ENUM("state", state, names_kube_list_state),
    COLUMN("detail", detail, STATE_TEXT),
    COLUMN("skipped", skipped, STATE_I64),
    COLUMN("dropped", dropped, STATE_I64),
    COLUMN("complete_mono_ns", complete_mono_ns, STATE_TIME),
    COLUMN("is_inherited", is_inherited, STATE_BOOL),
    COLUMN("accepts_inherited", accepts_inherited, STATE_BOOL),
    COLUMN_ADDED("saved_at_ns", saved_at_ns, STATE_I64),
};
#undef ROW

const struct state_table kube_list_table = {
    .id = 29,
    .name = "kube_list",
    .parent = &kube_cluster_table,
    FIELDS(list_columns),
    ARRAY(struct kube_cluster_row, lists, list_count, list_capacity),
    .most = KUBE_KINDS,
};

/* ---- objects: a row is the body of the object's last event ---- */

#define REF_COLUMNS                                                                                \
    COLUMN("region", ref.region, STATE_TEXT), COLUMN_ENUM("kind", ref.kind, names_kube_kind),      \
        COLUMN("namespace", ref.namespace, STATE_TEXT), COLUMN("name", ref.name, STATE_TEXT)

#define OBJECT_TABLE(number, body, store)                                                          \
    {.id = (number),                                                                               \
     .name = "kube_" #body,                                                                        \
     .parent = &kube_cluster_table,                                                                \
     FIELDS(body##_columns),                                                                       \
     .is_array = true,                                                                             \
     .row_bytes = sizeof(ROW),                                                                     \
     .rows_at = offsetof(struct kube_cluster_row, stores[store].rows),                             \
     .count_at = offsetof(struct kube_cluster_row, stores[store].count),                           \
     .capacity_at = offsetof(struct kube_cluster_row, stores[store].capacity),                     \
     .most = KUBE_OBJECTS_MOST}

#define ROW struct evt_kube_node
static const struct state_field node_columns[] = {
    REF_COLUMNS,
    COLUMN("is_ready", is_ready, STATE_BOOL),
    COLUMN("is_unschedulable", is_unschedulable, STATE_BOOL),
    COLUMN("zone", zone, STATE_TEXT),
    COLUMN("reason", reason, STATE_TEXT),
};
const struct state_table kube_node_table = OBJECT_TABLE(30, node, KUBE_NODES);
#undef ROW

#define ROW struct evt_kube_workload
static const struct state_field workload_columns[] = {
    REF_COLUMNS,
    COLUMN("replicas", replicas, STATE_I64),
    COLUMN("ready", ready, STATE_I64),
    COLUMN("images", images, STATE_TEXT),
    COLUMN("application", application, STATE_TEXT),
    COLUMN("problem", problem, STATE_TEXT),
    COLUMN("is_inherited", is_inherited, STATE_BOOL),
    COLUMN_ADDED("deployer", deployer, STATE_TEXT),
    COLUMN_ADDED("controller", controller, STATE_TEXT),
    COLUMN_ADDED("omits_replicas", omits_replicas, STATE_BOOL),
};
const struct state_table kube_workload_table = OBJECT_TABLE(31, workload, KUBE_WORKLOADS);
#undef ROW

#define ROW struct evt_kube_backup
static const struct state_field backup_columns[] = {
    REF_COLUMNS,
    COLUMN("phase", phase, STATE_TEXT),
    COLUMN("schedule", schedule, STATE_TEXT),
    COLUMN("location", location, STATE_TEXT),
    COLUMN("started_at_ns", started_at_ns, STATE_I64),
    COLUMN("completed_at_ns", completed_at_ns, STATE_I64),
    COLUMN("expires_at_ns", expires_at_ns, STATE_I64),
    COLUMN("errors", errors, STATE_I64),
    COLUMN_ADDED("included", included, STATE_RAW),
    COLUMN_ADDED("excluded", excluded, STATE_RAW),
    COLUMN_ADDED("is_filtered", is_filtered, STATE_BOOL),
};
const struct state_table kube_backup_table = OBJECT_TABLE(32, backup, KUBE_BACKUPS);
#undef ROW

#define ROW struct evt_kube_location
static const struct state_field location_columns[] = {
    REF_COLUMNS,
    COLUMN("phase", phase, STATE_TEXT),
    COLUMN("is_default", is_default, STATE_BOOL),
    COLUMN("is_read_only", is_read_only, STATE_BOOL),
    COLUMN("synced_at_ns", synced_at_ns, STATE_I64),
    COLUMN("message", message, STATE_TEXT),
};
const struct state_table kube_location_table = OBJECT_TABLE(33, location, KUBE_LOCATIONS);
#undef ROW

#define ROW struct evt_kube_app
static const struct state_field app_columns[] = {
    REF_COLUMNS,
    COLUMN("sync", sync, STATE_TEXT),
    COLUMN("health", health, STATE_TEXT),
    COLUMN("revision", revision, STATE_TEXT),
    COLUMN("operation", operation, STATE_TEXT),
    COLUMN("target_namespace", target_namespace, STATE_TEXT),
    COLUMN("owner", owner, STATE_TEXT),
    COLUMN("is_automated", is_automated, STATE_BOOL),
    COLUMN("self_heals", self_heals, STATE_BOOL),
    COLUMN("prunes", prunes, STATE_BOOL),
    COLUMN("ignores_replicas", ignores_replicas, STATE_BOOL),
    COLUMN("is_paused", is_paused, STATE_BOOL),
    COLUMN_ADDED("destination", destination, STATE_TEXT),
    COLUMN_ADDED("ignored", ignored, STATE_RAW),
    COLUMN_ADDED("rewrites", rewrites, STATE_BOOL),
};
const struct state_table kube_app_table = OBJECT_TABLE(34, app, KUBE_APPS);
#undef ROW

#define ROW struct evt_kube_secret
static const struct state_field secret_columns[] = {
    REF_COLUMNS,
    COLUMN("is_ready", is_ready, STATE_BOOL),
    COLUMN("reason", reason, STATE_TEXT),
    COLUMN("store", store, STATE_TEXT),
    COLUMN("refreshed_at_ns", refreshed_at_ns, STATE_I64),
    COLUMN("refresh_interval_ns", refresh_interval_ns, STATE_I64),
};
const struct state_table kube_secret_table = OBJECT_TABLE(35, secret, KUBE_SECRETS);
#undef ROW

#define ROW struct evt_kube_gateway
static const struct state_field gateway_columns[] = {
    REF_COLUMNS,
    COLUMN("hosts", hosts, STATE_TEXT),
    COLUMN("ports", ports, STATE_TEXT),
};
const struct state_table kube_gateway_table = OBJECT_TABLE(36, gateway, KUBE_GATEWAYS);
#undef ROW

#define ROW struct evt_kube_managed
static const struct state_field managed_columns[] = {
    REF_COLUMNS,
    COLUMN("targets", targets, STATE_TEXT),
    COLUMN("is_passive", is_passive, STATE_BOOL),
    COLUMN_ADDED("deployer", deployer, STATE_TEXT),
    COLUMN_ADDED("least", least, STATE_I64),
    COLUMN_ADDED("most", most, STATE_I64),
    COLUMN_ADDED("is_pinned", is_pinned, STATE_BOOL),
    COLUMN_ADDED("is_paused", is_paused, STATE_BOOL),
    COLUMN_ADDED("has_keda_pause", has_keda_pause, STATE_BOOL),
    COLUMN_ADDED("has_saved_pause", has_saved_pause, STATE_BOOL),
    COLUMN_ADDED("unpinned_most", unpinned_most, STATE_I64),
};
const struct state_table kube_managed_table = OBJECT_TABLE(37, managed, KUBE_MANAGED);
#undef ROW

#define ROW struct evt_kube_schedule
static const struct state_field schedule_columns[] = {
    REF_COLUMNS,
    COLUMN("phase", phase, STATE_TEXT),
    COLUMN("cron", cron, STATE_TEXT),
    COLUMN("is_paused", is_paused, STATE_BOOL),
    COLUMN("last_backup_at_ns", last_backup_at_ns, STATE_I64),
};
const struct state_table kube_schedule_table = OBJECT_TABLE(38, schedule, KUBE_SCHEDULES);
#undef ROW

#define ROW struct evt_kube_restore
static const struct state_field restore_columns[] = {
    REF_COLUMNS,
    COLUMN("phase", phase, STATE_TEXT),
    COLUMN("backup", backup, STATE_TEXT),
    COLUMN("errors", errors, STATE_I64),
    COLUMN("completed_at_ns", completed_at_ns, STATE_I64),
};
const struct state_table kube_restore_table = OBJECT_TABLE(39, restore, KUBE_RESTORES);
#undef ROW

#define ROW struct evt_kube_secret_store
static const struct state_field secret_store_columns[] = {
    REF_COLUMNS,
    COLUMN("is_ready", is_ready, STATE_BOOL),
    COLUMN("reason", reason, STATE_TEXT),
};
const struct state_table kube_secret_store_table =
    OBJECT_TABLE(40, secret_store, KUBE_SECRET_STORES);
#undef ROW

const struct state_table *const kube_object_tables[KUBE_STORES] = {
    [KUBE_NODES] = &kube_node_table,
    [KUBE_WORKLOADS] = &kube_workload_table,
    [KUBE_BACKUPS] = &kube_backup_table,
    [KUBE_LOCATIONS] = &kube_location_table,
    [KUBE_APPS] = &kube_app_table,
    [KUBE_SECRETS] = &kube_secret_table,
    [KUBE_GATEWAYS] = &kube_gateway_table,
    [KUBE_MANAGED] = &kube_managed_table,
    [KUBE_SCHEDULES] = &kube_schedule_table,
    [KUBE_RESTORES] = &kube_restore_table,
    [KUBE_SECRET_STORES] = &kube_secret_store_table,
};

static bool are_objects_valid(const struct model *model, const struct kube_cluster_row *cluster,
                              enum kube_store store)
{
    for (uint32_t i = 0; i < cluster->stores[store].count; i++) {
        const struct kube_ref *ref = kube_object_at(cluster, store, i);
        if (ref->name == NULL || kube_store_of(ref->kind) != store ||
            !text_equal(ref->region, model->regions[cluster->region].name) ||
            (i > 0 && kube_compare(kube_object_at(cluster, store, i - 1), ref) >= 0)) {
            return false;
        }
    }
    return true;
}

bool kube_tables_check(const struct model *model)
{
    const struct kube_tables *kube = &model->kube;
    if (kube->config_count == 0) {
        return kube->cluster_count == 0;
    }
    if (!kube_is_duration(kube->config->interval_ns) ||
        !kube_is_duration(kube->config->timeout_ns)) {
        return false;
    }
    for (uint32_t i = 0; i < kube->cluster_count; i++) {
        const struct kube_cluster_row *cluster = &kube->clusters[i];
        if (cluster->region == ROW_NONE || kube_cluster_of(model, cluster->region) != cluster) {
            return false;
        }
        for (unsigned store = 0; store < KUBE_STORES; store++) {
            if (!are_objects_valid(model, cluster, (enum kube_store)store)) {
                return false;
            }
        }
    }
    return true;
}
