/*
 * status_kube.c - each region's Kubernetes cluster in `status`. Without clusters, it prints nothing.
 */
#include <stdio.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/core/views/view_kube.h"
#include "section.h"

static const enum status_exit exit_codes[] = {
    [SEV_OK] = STATUS_OK,        [SEV_INFO] = STATUS_OK,       [SEV_UNKNOWN] = STATUS_UNKNOWN,
    [SEV_WARN] = STATUS_WARNING, [SEV_CRIT] = STATUS_CRITICAL,
};

/* The next region that has a cluster; *region starts at 0. */
static bool next_cluster(const struct model *model, size_t *region, struct kube_view *out)
{
    while (*region < view_regions(model)) {
        if (view_kube(model, (*region)++, out)) {
            return true;
        }
    }
    return false;
}

static bool has_numbers(const struct kube_list_view *list)
{
    return list->trust != TRUST_UNKNOWN && list->state != KUBE_LIST_NOT_INSTALLED;
}

/* An overdue health check counts as unknown. */
static enum kube_api_state api_state(const struct kube_view *view)
{
    return view->api.trust == TRUST_OK ? view->api.state : KUBE_API_UNKNOWN;
}

/* ---- JSON ---- */

static void put_count(struct json_out *out, const char *key, const struct kube_list_view *list,
                      int64_t count)
{
    json_int_or_null(out, key, has_numbers(list) && count >= 0, count);
}

static void put_cluster(struct json_out *out, const struct kube_view *view)
{
    json_text(out, "region", view->region);
    json_text(out, "api", name_of(&names_kube_api_state, api_state(view)));
    json_open(out, "nodes", '{');
    put_count(out, "ready", &view->nodes.list, view->nodes.ready);
    put_count(out, "of", &view->nodes.list, view->nodes.of);
    json_close(out, '}');
    json_open(out, "workloads", '{');
    put_count(out, "ready", &view->workloads.list, view->workloads.ready);
    put_count(out, "of", &view->workloads.list, view->workloads.of);
    put_count(out, "missing_in_standby", &view->workloads.list, view->workloads.missing_in_standby);
    json_close(out, '}');
    json_open(out, "velero", '{');
    json_age(out, "last_good_age_ms", view->velero.last_good_age_ns);
    json_text(out, "location", view->velero.location != NULL ? view->velero.location->phase : NULL);
    json_close(out, '}');
    json_open(out, "argocd", '{');
    put_count(out, "synced", &view->argocd.list, view->argocd.synced);
    put_count(out, "healthy", &view->argocd.list, view->argocd.healthy);
    put_count(out, "of", &view->argocd.list, view->argocd.of);
    json_tri(out, "same_revision", view->argocd.is_same_revision);
    json_close(out, '}');
    json_open(out, "external_secrets", '{');
    put_count(out, "ready", &view->secrets.list, view->secrets.ready);
    put_count(out, "stale", &view->secrets.list, view->secrets.stale);
    put_count(out, "of", &view->secrets.list, view->secrets.of);
    json_close(out, '}');
    json_age(out, "age_ms", view->age_ns);
}

static void json_kube(const struct status_input *in, struct json_out *out)
{
    struct kube_view view;
    if (view_kube_config(in->model) == NULL) {
        return;
    }
    json_open(out, "kubernetes", '[');
    for (size_t at = 0; next_cluster(in->model, &at, &view);) {
        json_open(out, NULL, '{');
        put_cluster(out, &view);
        json_close(out, '}');
    }
    json_close(out, ']');
}

/* ---- text ---- */

static void cell_of_list(struct table *table, const struct kube_list_view *list, const char *value)
{
    char text[CELL_BYTES];
    (void)snprintf(text, sizeof(text), "%.60s%s", value, list->trust == TRUST_OK ? "" : "~");
    table_cell(table, has_numbers(list)                        ? text
                      : list->state == KUBE_LIST_NOT_INSTALLED ? "not installed"
                      : list->state == KUBE_LIST_FORBIDDEN     ? "forbidden"
                                                               : "-");
}

static void cell_some(struct table *table, const struct kube_list_view *list, int64_t count,
                      int64_t of)
{
    char text[CELL_BYTES];
    (void)snprintf(text, sizeof(text), "%lld/%lld", (long long)count, (long long)of);
    cell_of_list(table, list, text);
}

static void put_row(struct table *table, const struct kube_view *view)
{
    char backup[DURATION_TEXT_BYTES] = "none";
    if (view->velero.last_good != NULL) {
        (void)duration_print_age(backup, view->velero.last_good_age_ns);
    }
    table_cell(table, view->region);
    table_cell(table, name_of(&names_region_role, view->role));
    table_cell(table, name_of(&names_kube_api_state, api_state(view)));
    cell_some(table, &view->nodes.list, view->nodes.ready, view->nodes.of);
    cell_some(table, &view->workloads.list, view->workloads.ready, view->workloads.of);
    cell_some(table, &view->workloads.list, view->workloads.pods_ready, view->workloads.pods);
    cell_of_list(table, &view->velero.list, backup);
    cell_some(table, &view->argocd.list, view->argocd.synced, view->argocd.of);
    cell_some(table, &view->secrets.list, view->secrets.ready, view->secrets.of);
    cell_age(table, view->age_ns);
}

static void put_findings(struct strbuf *out, const struct kube_view *view)
{
    /* While the API server fails, the lists fail for the same reason. */
    bool is_api_failing = view->api.severity > SEV_INFO;
    for (size_t part = 0; part < KUBE_PARTS; part++) {
        const struct kube_finding *finding = &view->findings[part];
        bool is_repeat =
            part != KUBE_PART_API && is_api_failing && finding->severity == SEV_UNKNOWN;
        if (finding->text[0] != '\0' && !is_repeat) {
            strbuf_printf(out, "%s: %s\n", view->region, finding->text);
        }
    }
    if (view->role == ROLE_STANDBY && view->workloads.list.trust == TRUST_OK &&
        view->workloads.to_start > 0) {
        strbuf_printf(
            out, "%s: a failover would start %lld replica%s of %lld workload%s\n", view->region,
            (long long)view->workloads.to_start, view->workloads.to_start == 1 ? "" : "s",
            (long long)view->workloads.scaled_down, view->workloads.scaled_down == 1 ? "" : "s");
    }
}

static void text_kube(const struct status_input *in, struct strbuf *out)
{
    static const char *const heads[] = {"KUBERNETES", "ROLE", "API",         "NODES",
                                        "WORKLOADS",  "PODS", "LAST BACKUP", "APPS SYNCED",
                                        "SECRETS",    ">AGE", NULL};
    struct kube_view view;
    struct status_rows rows;
    if (view_kube_config(in->model) == NULL) {
        return;
    }
    rows_begin(&rows, in, heads);
    for (size_t at = 0; next_cluster(in->model, &at, &view);) {
        if (rows_take(&rows, exit_codes[view.severity] == STATUS_OK)) {
            put_row(&rows.table, &view);
        }
    }
    rows_end(&rows, "Kubernetes cluster", out);
    for (size_t at = 0; next_cluster(in->model, &at, &view);) {
        if (status_is_verbose(in) || exit_codes[view.severity] != STATUS_OK) {
            put_findings(out, &view);
        }
    }
}

/* ---- metrics ---- */

static const struct metric metrics[] = {
    {"farshore_kubernetes_api", "Result of the API server's health check", &names_kube_api_state},
    {"farshore_kubernetes_age_seconds", "Age of the cluster's oldest list", NULL},
    {"farshore_kubernetes_nodes_ready", "Nodes that are Ready", NULL},
    {"farshore_kubernetes_nodes", "Nodes of the cluster", NULL},
    {"farshore_kubernetes_workloads_ready", "Workloads whose replicas are all ready", NULL},
    {"farshore_kubernetes_workloads", "Deployments and StatefulSets in the watched namespaces",
     NULL},
    {"farshore_kubernetes_workloads_missing", "Workloads of the primary that the standby lacks",
     NULL},
    {"farshore_kubernetes_workloads_other_image",
     "Workloads of the standby with another image than in the primary", NULL},
    {"farshore_kubernetes_replicas_to_start", "Replicas that a failover would start in the standby",
     NULL},
    {"farshore_kubernetes_backup_age_seconds", "Time since the last good Velero backup started",
     NULL},
    {"farshore_kubernetes_backup_objective_seconds",
     "Greatest acceptable age of the last good backup", NULL},
    {"farshore_kubernetes_backup_visible", "1 if the standby sees the primary's last good backup",
     NULL},
    {"farshore_kubernetes_applications_synced", "Argo CD Applications that are Synced", NULL},
    {"farshore_kubernetes_applications_healthy", "Argo CD Applications that are Healthy", NULL},
    {"farshore_kubernetes_applications_paused",
     "Argo CD Applications whose automation farshore has paused", NULL},
    {"farshore_kubernetes_applications", "Argo CD Applications that are watched", NULL},
    {"farshore_kubernetes_same_revision",
     "1 if the standby's Applications are at the primary's revisions", NULL},
    {"farshore_kubernetes_external_secrets_ready", "ExternalSecrets that are Ready", NULL},
    {"farshore_kubernetes_external_secrets_stale", "ExternalSecrets that have missed two refreshes",
     NULL},
    {"farshore_kubernetes_external_secrets_behind",
     "ExternalSecrets that the other region refreshed over an interval later", NULL},
    {"farshore_kubernetes_external_secrets", "ExternalSecrets in the watched namespaces", NULL},
};
#define METRICS ARRAY_COUNT(metrics)
#define CLUSTERS_MOST 16 /* the model's limit of regions */

/* A view takes time in proportion to the cluster's size, so each is read once for all metrics. */
struct cluster_samples {
    const char *region, *role;
    struct prom_sample samples[METRICS]; /* in the order of the metrics */
    enum severity severities[KUBE_PARTS];
};

static struct prom_sample sample_of(const struct kube_list_view *list, int64_t count)
{
    return (struct prom_sample){has_numbers(list) && count >= 0, false, count};
}

static struct cluster_samples read_samples(const struct kube_view *view)
{
    const struct kube_workloads_view *workloads = &view->workloads;
    const struct kube_velero_view *velero = &view->velero;
    const struct kube_argocd_view *argocd = &view->argocd;
    const struct kube_secrets_view *secrets = &view->secrets;
    bool is_standby = view->role == ROLE_STANDBY; /* comparisons have one sample, the standby's */
    struct cluster_samples out = {
        .region = view->region,
        .role = name_of(&names_region_role, view->role),
        .samples = {prom_count((int64_t)api_state(view)),
                    prom_age(view->age_ns),
                    sample_of(&view->nodes.list, view->nodes.ready),
                    sample_of(&view->nodes.list, view->nodes.of),
                    sample_of(&workloads->list, workloads->ready),
                    sample_of(&workloads->list, workloads->of),
                    sample_of(&workloads->list, is_standby ? workloads->missing_in_standby : -1),
                    sample_of(&workloads->list, is_standby ? workloads->other_image : -1),
                    sample_of(&workloads->list, is_standby ? workloads->to_start : -1),
                    prom_age(velero->last_good_age_ns),
                    prom_age(has_numbers(&velero->list) && velero->objective_ns > 0
                                 ? velero->objective_ns
                                 : -1),
                    prom_tri(is_standby ? velero->is_seen_by_standby : TRI_UNKNOWN),
                    sample_of(&argocd->list, argocd->synced),
                    sample_of(&argocd->list, argocd->healthy),
                    sample_of(&argocd->list, argocd->paused),
                    sample_of(&argocd->list, argocd->of),
                    prom_tri(is_standby ? argocd->is_same_revision : TRI_UNKNOWN),
                    sample_of(&secrets->list, secrets->ready),
                    sample_of(&secrets->list, secrets->stale),
                    sample_of(&secrets->list, secrets->behind),
                    sample_of(&secrets->list, secrets->of)}};
    for (size_t part = 0; part < KUBE_PARTS; part++) {
        out.severities[part] = view->findings[part].severity;
    }
    return out;
}

static void metrics_kube(const struct status_input *in, struct strbuf *out)
{
    static const char status[] = "farshore_kubernetes_status";
    struct cluster_samples rows[CLUSTERS_MOST];
    struct kube_view view;
    size_t count = 0;
    for (size_t at = 0; count < CLUSTERS_MOST && next_cluster(in->model, &at, &view);) {
        rows[count++] = read_samples(&view);
    }
    if (count == 0) {
        return;
    }
    for (size_t m = 0; m < METRICS; m++) {
        prom_head(out, metrics[m].name, metrics[m].help, metrics[m].words);
        for (size_t i = 0; i < count; i++) {
            const struct prom_labels labels = {{"region", "role"}, {rows[i].region, rows[i].role}};
            prom_sample(out, metrics[m].name, &labels, rows[i].samples[m]);
        }
    }
    prom_head(out, status,
              "The state of one part of the cluster: 0 OK, 1 warning, 2 critical, 3 unknown", NULL);
    for (size_t i = 0; i < count; i++) {
        for (unsigned part = 0; part < KUBE_PARTS; part++) {
            const struct prom_labels labels = {
                {"region", "role", "part"},
                {rows[i].region, rows[i].role, name_of(&names_kube_part, part)}};
            prom_sample(out, status, &labels,
                        prom_count((int64_t)exit_codes[rows[i].severities[part]]));
        }
    }
}

/* ---- the exit code ---- */

static void evaluate_kube(const struct model *model, struct judgement *out)
{
    struct kube_view view;
    char what[VIEW_REASON_BYTES];
    for (size_t at = 0; next_cluster(model, &at, &view);) {
        (void)snprintf(what, sizeof(what), "Kubernetes in %.60s:", view.region);
        status_raise(out, exit_codes[view.severity], what, view.summary);
    }
}

const struct status_section section_kube = {
    .json = json_kube,
    .text = text_kube,
    .metrics = metrics_kube,
    .judge = evaluate_kube,
};
