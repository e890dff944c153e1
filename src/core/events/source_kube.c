/*
 * source_kube.c - each region's Kubernetes cluster: its API server, its lists and their objects.
 *
 * A feed posts only the objects that changed, so nothing here runs on a tick, and an unchanged list
 * only renews its own time. Inherited workloads are used until this process completes a list of its
 * own.
 *
 * See:   farshore/core/events/events_kube.h; tests/unit/core/events/test_kube_source.c
 */
#include <string.h>

#include "core/health/kubernetes/kube_log.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "kube_tables.h"

#define AGE_STEP_NS (100 * NS_PER_MS)
#define SAME_HANDOVER_NS NS_PER_S /* two readings of one handover differ by less in their age */

/* Copy an event's body into a row of the same type, which owns its texts. */
static void copy_body(struct model *model, const struct state_table *table, void *row,
                      const void *body)
{
    for (size_t i = 0; i < table->field_count; i++) {
        const struct state_field *field = &table->fields[i];
        void *to = (char *)row + field->offset;
        const void *from = (const char *)body + field->offset;
        if (field->kind == STATE_TEXT) {
            model_set_text(model, to, state_text(from));
        } else if (field->kind == STATE_RAW) {
            model_set_raw(model, to, state_text(from));
        } else {
            memcpy(to, from, state_element_bytes(field->kind));
        }
    }
}

static void apply_config(struct model *model, const struct event *any)
{
    struct evt_kube_config config = any->u.kube_config;
    config.interval_ns = wide_clamp(config.interval_ns, INTERVAL_MIN_NS, INTERVAL_MAX_NS);
    config.timeout_ns = wide_clamp(config.timeout_ns, INTERVAL_MIN_NS, INTERVAL_MAX_NS);
    if (model->kube.config_count > 0 || state_add(model, &kube_config_table, 0) != NULL) {
        copy_body(model, &kube_config_table, model->kube.config, &config);
    }
}

static void apply_replicas(struct model *model, const struct event *any)
{
    const struct evt_kube_replicas *event = &any->u.kube_replicas;
    if (!model_is_name(event->namespace) || !model_is_name(event->name)) {
        return;
    }
    const struct evt_kube_replicas *found =
        kube_find_replicas(model, event->namespace, event->name);
    void *row = found != NULL ? &model->kube.replicas[found - model->kube.replicas]
                              : state_add(model, &kube_replicas_table, 0);
    if (row != NULL) {
        copy_body(model, &kube_replicas_table, row, event);
    }
}

static struct kube_cluster_row *find_cluster(struct model *model, const char *region)
{
    const struct kube_cluster_row *found = kube_cluster_of(model, model_find_region(model, region));
    return found != NULL ? &model->kube.clusters[found - model->kube.clusters] : NULL;
}

static void apply_cluster(struct model *model, const struct event *any)
{
    const struct evt_kube_cluster *event = &any->u.kube_cluster;
    uint32_t region = model->kube.config_count > 0 ? model_region(model, event->region) : ROW_NONE;
    if (region == ROW_NONE) {
        return;
    }
    struct kube_cluster_row *row = find_cluster(model, event->region);
    if (row == NULL) {
        row = state_add(model, &kube_cluster_table, 0);
        if (row == NULL) {
            return;
        }
        *row = (struct kube_cluster_row){
            .region = region, .rtt_ns = -1, .checked_mono_ns = NEVER, .response_mono_ns = NEVER};
    }
    model_set_text(model, &row->context, event->context);
    model_set_text(model, &row->server, event->server);
}

static void apply_api(struct model *model, const struct event *any)
{
    const struct evt_kube_api *event = &any->u.kube_api;
    struct kube_cluster_row *row = find_cluster(model, event->region);
    if (row == NULL || event->state == KUBE_API_UNKNOWN || event->state > KUBE_API_ERROR) {
        return;
    }
    if (event->state != row->api) {
        CHANGE(model, event->state == KUBE_API_OK ? SEV_INFO : SEV_WARN, event->region,
               ": Kubernetes ", kube_api_text(event->state), event->detail != NULL ? ": " : NULL,
               event->detail);
    }
    row->api = event->state;
    row->rtt_ns = event->rtt_ns;
    row->checked_mono_ns = model->mono_ns;
    if (event->state != KUBE_API_UNREACHABLE && event->state != KUBE_API_ERROR) {
        row->response_mono_ns = model->mono_ns;
    }
    if (event->version != NULL) {
        model_set_text(model, &row->version, event->version);
    }
    model_set_text(model, &row->detail, event->detail);
}

/* ---- lists and their objects ---- */

static uint32_t number_of(const struct model *model, const struct kube_cluster_row *cluster)
{
    return (uint32_t)(cluster - model->kube.clusters);
}

/* The list of a kind, added when new; NULL without a cluster or memory, or for an unknown kind. */
static struct kube_list_row *take_list(struct model *model, struct kube_cluster_row *cluster,
                                       enum kube_kind kind)
{
    if (cluster == NULL || kind >= KUBE_KINDS) {
        return NULL;
    }
    const struct kube_list_row *found = kube_list_of(cluster, kind);
    if (found != NULL) {
        return &cluster->lists[found - cluster->lists];
    }
    struct kube_list_row *row = state_add(model, &kube_list_table, number_of(model, cluster));
    if (row != NULL) {
        *row = (struct kube_list_row){.kind = kind, .complete_mono_ns = NEVER};
    }
    return row;
}

static bool is_inherited(const struct kube_ref *ref)
{
    return kube_store_of(ref->kind) == KUBE_WORKLOADS &&
           ((const struct evt_kube_workload *)ref)->is_inherited;
}

/* Remove a kind's objects, or only its inherited ones. */
static void remove_all(struct model *model, struct kube_cluster_row *cluster, enum kube_kind kind,
                       bool only_inherited)
{
    const struct state_table *table = kube_object_tables[kube_store_of(kind)];
    struct kube_objects *objects = &cluster->stores[kube_store_of(kind)];
    uint32_t count = 0;
    for (uint32_t i = 0; i < objects->count; i++) {
        struct kube_ref *ref = state_row(model, table, number_of(model, cluster), i);
        if (ref->kind == kind && (!only_inherited || is_inherited(ref))) {
            state_clear_row(model, table, ref);
        } else {
            memmove(state_row(model, table, number_of(model, cluster), count++), ref,
                    table->row_bytes);
        }
    }
    objects->count = count;
}

static void remove_one(struct model *model, struct kube_cluster_row *cluster, enum kube_store store,
                       uint32_t at)
{
    const struct state_table *table = kube_object_tables[store];
    char *row = state_row(model, table, number_of(model, cluster), at);
    state_clear_row(model, table, row);
    cluster->stores[store].count--;
    memmove(row, row + table->row_bytes, (cluster->stores[store].count - at) * table->row_bytes);
}

/* An inherited list comes before its objects. It replaces an older inherited one, never one of our own. */
static void inherit_list(struct model *model, struct kube_cluster_row *cluster,
                         struct kube_list_row *list, const struct evt_kube_list *event)
{
    int64_t mono_ns = model->mono_ns - wide_clamp(event->age_ns, 0, MONO_MAX_NS);
    list->saved_at_ns = wide_minus(model->at_ns, wide_count(event->age_ns));
    list->accepts_inherited =
        kube_store_of(list->kind) == KUBE_WORKLOADS &&
        (list->complete_mono_ns == NEVER ||
         (list->is_inherited && mono_ns + SAME_HANDOVER_NS > list->complete_mono_ns));
    if (list->accepts_inherited) {
        remove_all(model, cluster, list->kind, true);
        list->is_inherited = true;
        list->complete_mono_ns = mono_ns;
        list->skipped = wide_count(event->skipped);
    }
}

static void apply_list(struct model *model, const struct event *any)
{
    const struct evt_kube_list *event = &any->u.kube_list;
    struct kube_cluster_row *cluster = find_cluster(model, event->region);
    struct kube_list_row *list = take_list(model, cluster, event->kind);
    if (list == NULL || event->state == KUBE_LIST_UNKNOWN || event->state > KUBE_LIST_FAILED) {
        return;
    }
    if (event->is_inherited) {
        inherit_list(model, cluster, list, event);
        return;
    }
    if (event->state == KUBE_LIST_FORBIDDEN && list->state != KUBE_LIST_FORBIDDEN) {
        CHANGE(model, SEV_WARN, event->region, ": listing ", name_of(&names_kube_kind, event->kind),
               " objects is forbidden; see \"farshore config rbac\"");
    }
    if (event->state == KUBE_LIST_FAILED && list->state == KUBE_LIST_NOT_INSTALLED) {
        return; /* "not installed" stays the last known state, and ages like any other */
    }
    list->state = event->state;
    model_set_text(model, &list->detail, event->detail);
    if (event->state != KUBE_LIST_OK && event->state != KUBE_LIST_NOT_INSTALLED) {
        return;
    }
    if (event->state == KUBE_LIST_NOT_INSTALLED || list->is_inherited) {
        remove_all(model, cluster, event->kind, event->state == KUBE_LIST_OK);
        list->dropped = 0;
    }
    list->is_inherited = false;
    list->accepts_inherited = false;
    list->complete_mono_ns = model->mono_ns - wide_clamp(event->age_ns, 0, MONO_MAX_NS);
    list->skipped = wide_count(event->skipped);
}

static void apply_gone(struct model *model, const struct event *any)
{
    const struct kube_ref *ref = &any->u.kube_gone.ref;
    struct kube_cluster_row *cluster = find_cluster(model, ref->region);
    struct kube_list_row *list = take_list(model, cluster, ref->kind);
    uint32_t at = 0;
    if (list == NULL) {
        return;
    }
    const struct kube_ref *known = kube_search(cluster, ref, &at);
    if (known != NULL) {
        kube_log_change(model, list, known, NULL);
        remove_one(model, cluster, kube_store_of(ref->kind), at);
    } else if (list->dropped > 0) {
        list->dropped--;
    }
}

/* A zeroed row at a position; NULL at the limit or without memory. */
static struct kube_ref *insert_row(struct model *model, struct kube_cluster_row *cluster,
                                   enum kube_store store, uint32_t at)
{
    const struct state_table *table = kube_object_tables[store];
    if (state_add(model, table, number_of(model, cluster)) == NULL) {
        return NULL;
    }
    char *row = state_row(model, table, number_of(model, cluster), at);
    memmove(row + table->row_bytes, row,
            (cluster->stores[store].count - 1 - at) * table->row_bytes);
    return memset(row, 0, table->row_bytes);
}

/* The observer's configuration may name other namespaces than this process's. */
static bool is_watched(const struct model *model, const char *namespace)
{
    const char *namespaces = model->kube.config->namespaces;
    return namespaces != NULL && namespace != NULL && kube_is_among(namespace, namespaces);
}

static void apply_object(struct model *model, const struct event *any)
{
    const struct kube_ref *ref = (const struct kube_ref *)&any->u;
    enum kube_store store = (enum kube_store)(any->type - EVT_KUBE_NODE);
    struct kube_cluster_row *cluster = find_cluster(model, ref->region);
    struct kube_list_row *list = take_list(model, cluster, ref->kind);
    if (list == NULL || kube_store_of(ref->kind) != store || !model_is_name(ref->name)) {
        return;
    }
    const struct state_table *table = kube_object_tables[store];
    uint32_t at = 0;
    const struct kube_ref *known = kube_search(cluster, ref, &at);
    if (is_inherited(ref) &&
        (!list->accepts_inherited || known != NULL || !is_watched(model, ref->namespace))) {
        return;
    }
    kube_log_change(model, list, known, ref);
    struct kube_ref *row = known != NULL ? state_row(model, table, number_of(model, cluster), at)
                                         : insert_row(model, cluster, store, at);
    if (row != NULL) {
        copy_body(model, table, row, ref);
        if (row->region != NULL && kube_compare(row, ref) == 0) {
            return;
        }
        remove_one(model, cluster, store, at); /* there was no memory for its name */
    }
    list->dropped = wide_add(list->dropped, 1);
}

/* ---- event types ---- */

static const struct event_field config_fields[] = {
    I64("interval_ns", kube_config.interval_ns, UNIT_NS),
    I64("timeout_ns", kube_config.timeout_ns, UNIT_NS),
    TEXT("namespaces", kube_config.namespaces),
    TEXT("velero_namespace", kube_config.velero_namespace),
    TEXT("velero_schedule", kube_config.velero_schedule),
    I64("velero_objective_ns", kube_config.velero_objective_ns, UNIT_NS),
    TEXT("argocd_namespace", kube_config.argocd_namespace),
    TEXT("argocd_applications", kube_config.argocd_applications),
    BOOL("failover_restores", kube_config.failover_restores),
    BOOL("failover_scales", kube_config.failover_scales),
    BOOL("failover_freezes", kube_config.failover_freezes),
    BOOL("has_hub", kube_config.has_hub),
    TEXT("argocd_destinations", kube_config.argocd_destinations),
    TEXT("nack", kube_config.nack),
};

static const struct event_field cluster_fields[] = {
    KEY_TEXT("region", kube_cluster.region),
    TEXT("context", kube_cluster.context),
    TEXT("server", kube_cluster.server),
};

static const struct event_field replicas_fields[] = {
    KEY_TEXT("namespace", kube_replicas.namespace),
    KEY_TEXT("name", kube_replicas.name),
    I64("count", kube_replicas.count, UNIT_COUNT),
};

static const struct event_field api_fields[] = {
    KEY_TEXT("region", kube_api.region), ENUM("state", kube_api.state, names_kube_api_state),
    TEXT("version", kube_api.version),   MOVES("rtt_ns", kube_api.rtt_ns, UNIT_NS, RTT_STEP),
    TEXT("detail", kube_api.detail),
};

static const struct event_field list_fields[] = {
    KEY_TEXT("region", kube_list.region),
    KEY_ENUM("kind", kube_list.kind, names_kube_kind),
    ENUM("state", kube_list.state, names_kube_list_state),
    I64("skipped", kube_list.skipped, UNIT_COUNT),
    TEXT("detail", kube_list.detail),
    BOOL("is_inherited", kube_list.is_inherited),
    MOVES("age_ns", kube_list.age_ns, UNIT_NS, AGE_STEP_NS),
};

/* Only the region and the kind are keys: a recording would otherwise remember every object's last event. */
#define REF_FIELDS(body)                                                                           \
    KEY_TEXT("region", body.ref.region), KEY_ENUM("kind", body.ref.kind, names_kube_kind),         \
        TEXT("namespace", body.ref.namespace), TEXT("name", body.ref.name)

static const struct event_field gone_fields[] = {REF_FIELDS(kube_gone)};

static const struct event_field node_fields[] = {
    REF_FIELDS(kube_node),
    BOOL("is_ready", kube_node.is_ready),
    BOOL("is_unschedulable", kube_node.is_unschedulable),
    TEXT("zone", kube_node.zone),
    TEXT("reason", kube_node.reason),
};

static const struct event_field workload_fields[] = {
    REF_FIELDS(kube_workload),
    I64("replicas", kube_workload.replicas, UNIT_COUNT),
    I64("ready", kube_workload.ready, UNIT_COUNT),
    TEXT("images", kube_workload.images),
    TEXT("application", kube_workload.application),
    TEXT("problem", kube_workload.problem),
    BOOL("is_inherited", kube_workload.is_inherited),
    TEXT("deployer", kube_workload.deployer),
    TEXT("controller", kube_workload.controller),
    BOOL("omits_replicas", kube_workload.omits_replicas),
};

static const struct event_field backup_fields[] = {
    REF_FIELDS(kube_backup),
    TEXT("phase", kube_backup.phase),
    TEXT("schedule", kube_backup.schedule),
    TEXT("location", kube_backup.location),
    I64("started_at_ns", kube_backup.started_at_ns, UNIT_UTC_NS),
    I64("completed_at_ns", kube_backup.completed_at_ns, UNIT_UTC_NS),
    I64("expires_at_ns", kube_backup.expires_at_ns, UNIT_UTC_NS),
    I64("errors", kube_backup.errors, UNIT_COUNT),
    TEXT("included", kube_backup.included),
    TEXT("excluded", kube_backup.excluded),
    BOOL("is_filtered", kube_backup.is_filtered),
};

static const struct event_field location_fields[] = {
    REF_FIELDS(kube_location),
    TEXT("phase", kube_location.phase),
    BOOL("is_default", kube_location.is_default),
    BOOL("is_read_only", kube_location.is_read_only),
    I64("synced_at_ns", kube_location.synced_at_ns, UNIT_UTC_NS),
    TEXT("message", kube_location.message),
};

static const struct event_field app_fields[] = {
    REF_FIELDS(kube_app),
    TEXT("sync", kube_app.sync),
    TEXT("health", kube_app.health),
    TEXT("revision", kube_app.revision),
    TEXT("operation", kube_app.operation),
    TEXT("target_namespace", kube_app.target_namespace),
    TEXT("owner", kube_app.owner),
    BOOL("is_automated", kube_app.is_automated),
    BOOL("self_heals", kube_app.self_heals),
    BOOL("prunes", kube_app.prunes),
    BOOL("ignores_replicas", kube_app.ignores_replicas),
    BOOL("is_paused", kube_app.is_paused),
    TEXT("destination", kube_app.destination),
    TEXT("ignored", kube_app.ignored),
    BOOL("rewrites", kube_app.rewrites),
};

static const struct event_field secret_fields[] = {
    REF_FIELDS(kube_secret),
    BOOL("is_ready", kube_secret.is_ready),
    TEXT("reason", kube_secret.reason),
    TEXT("store", kube_secret.store),
    I64("refreshed_at_ns", kube_secret.refreshed_at_ns, UNIT_UTC_NS),
    I64("refresh_interval_ns", kube_secret.refresh_interval_ns, UNIT_NS),
};

static const struct event_field gateway_fields[] = {
    REF_FIELDS(kube_gateway),
    TEXT("hosts", kube_gateway.hosts),
    TEXT("ports", kube_gateway.ports),
};

static const struct event_field managed_fields[] = {
    REF_FIELDS(kube_managed),
    TEXT("targets", kube_managed.targets),
    BOOL("is_passive", kube_managed.is_passive),
    TEXT("deployer", kube_managed.deployer),
    I64("least", kube_managed.least, UNIT_COUNT),
    I64("most", kube_managed.most, UNIT_COUNT),
    BOOL("is_pinned", kube_managed.is_pinned),
    BOOL("is_paused", kube_managed.is_paused),
    BOOL("has_keda_pause", kube_managed.has_keda_pause),
    BOOL("has_saved_pause", kube_managed.has_saved_pause),
    I64("unpinned_most", kube_managed.unpinned_most, UNIT_COUNT),
};

static const struct event_field schedule_fields[] = {
    REF_FIELDS(kube_schedule),
    TEXT("phase", kube_schedule.phase),
    TEXT("cron", kube_schedule.cron),
    BOOL("is_paused", kube_schedule.is_paused),
    I64("last_backup_at_ns", kube_schedule.last_backup_at_ns, UNIT_UTC_NS),
};

static const struct event_field restore_fields[] = {
    REF_FIELDS(kube_restore),
    TEXT("phase", kube_restore.phase),
    TEXT("backup", kube_restore.backup),
    I64("errors", kube_restore.errors, UNIT_COUNT),
    I64("completed_at_ns", kube_restore.completed_at_ns, UNIT_UTC_NS),
};

static const struct event_field secret_store_fields[] = {
    REF_FIELDS(kube_secret_store),
    BOOL("is_ready", kube_secret_store.is_ready),
    TEXT("reason", kube_secret_store.reason),
};

#define KUBE_EVENT(of_type, body, function)                                                        \
    {.type = (of_type),                                                                            \
     .name = "kube_" #body,                                                                        \
     BODY(kube_##body),                                                                            \
     FIELDS(body##_fields),                                                                        \
     .apply = (function),                                                                          \
     .is_apart = true}

static const struct event_info events[] = {
    KUBE_EVENT(EVT_KUBE_CONFIG, config, apply_config),
    KUBE_EVENT(EVT_KUBE_CLUSTER, cluster, apply_cluster),
    KUBE_EVENT(EVT_KUBE_REPLICAS, replicas, apply_replicas),
    KUBE_EVENT(EVT_KUBE_API, api, apply_api),
    KUBE_EVENT(EVT_KUBE_LIST, list, apply_list),
    KUBE_EVENT(EVT_KUBE_GONE, gone, apply_gone),
    KUBE_EVENT(EVT_KUBE_NODE, node, apply_object),
    KUBE_EVENT(EVT_KUBE_WORKLOAD, workload, apply_object),
    KUBE_EVENT(EVT_KUBE_BACKUP, backup, apply_object),
    KUBE_EVENT(EVT_KUBE_LOCATION, location, apply_object),
    KUBE_EVENT(EVT_KUBE_APP, app, apply_object),
    KUBE_EVENT(EVT_KUBE_SECRET, secret, apply_object),
    KUBE_EVENT(EVT_KUBE_GATEWAY, gateway, apply_object),
    KUBE_EVENT(EVT_KUBE_MANAGED, managed, apply_object),
    KUBE_EVENT(EVT_KUBE_SCHEDULE, schedule, apply_object),
    KUBE_EVENT(EVT_KUBE_RESTORE, restore, apply_object),
    KUBE_EVENT(EVT_KUBE_SECRET_STORE, secret_store, apply_object),
};

static_assert(EVT_KUBE_SECRET_STORE - EVT_KUBE_NODE == KUBE_STORES - 1,
              "one store for each object's event type");

const struct source source_kube = {
    EVENTS(events),
    TABLES(&kube_config_table, &kube_replicas_table, &kube_cluster_table, &kube_list_table,
           &kube_node_table, &kube_workload_table, &kube_backup_table, &kube_location_table,
           &kube_app_table, &kube_secret_table, &kube_gateway_table, &kube_managed_table,
           &kube_schedule_table, &kube_restore_table, &kube_secret_store_table),
    .check = kube_tables_check,
};
