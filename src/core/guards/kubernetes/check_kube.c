/*
 * check_kube.c - could the standby's Kubernetes cluster serve the users?
 *
 * Each check reports both regions' findings, then names the affected objects. The lists come from
 * the read-only context; a plan tests the operator's permissions.
 *
 * See:   docs/tasks/kubernetes.md; tests/unit/core/guards/kubernetes/test_readiness_kube.c
 */
#include "core/guards/readiness_impl.h"
#include "core/model/model_impl.h"
#include "core/util/line.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_kept.h"
#include "farshore/core/views/view_kube.h"

#define NAMED_MOST 20 /* objects that one check lists; its findings have the full counts */
#define SAVED_NS (15 * NS_PER_MINUTE) /* the observer saves large lists only every few minutes */

static bool has_clusters(const struct ready_ctx *ctx)
{
    return view_kube_config(ctx->model) != NULL;
}

static enum ready_result result_of(enum severity severity)
{
    return severity >= SEV_WARN ? READY_WARN : severity == SEV_UNKNOWN ? READY_UNKNOWN : READY_GO;
}

static const char *name_object(char room[READY_NAME_BYTES], const struct kube_ref *ref)
{
    return ready_stream_name(room, ref->namespace, ref->name);
}

static bool can_list_more(const struct ready_ctx *ctx)
{
    return ctx->check->item_count < NAMED_MOST;
}

static void begin_evidence(struct ready_ctx *ctx, const struct kube_view *view)
{
    EVIDENCE(ctx, ctx->check->evidence.length > 0 ? "; " : "", view->region, ": ");
}

/* Add "rg1: 3 of 4 ready" to the evidence, or why there are no numbers. */
static void report_counts(struct ready_ctx *ctx, const struct kube_view *view,
                          const struct kube_list_view *list, const int64_t count_of[2],
                          const char *what)
{
    struct ready_number count;
    struct ready_number of;
    begin_evidence(ctx, view);
    ready_note_age(ctx, list->age_ns);
    if (list->trust != TRUST_OK) {
        EVIDENCE(ctx, "unknown");
    } else if (list->state == KUBE_LIST_NOT_INSTALLED) {
        EVIDENCE(ctx, "not installed");
    } else {
        EVIDENCE(ctx, ready_print(&count, count_of[0]), " of ", ready_print(&of, count_of[1]),
                 what);
    }
}

static void report_finding(struct ready_ctx *ctx, const struct kube_view *view, enum kube_part part)
{
    const struct kube_finding *finding = &view->findings[part];
    /* Without its API server or any node, the standby cannot start pods. */
    bool is_fatal =
        (part == KUBE_PART_API && view->api.is_shared) ||
        (view->role == ROLE_STANDBY && (finding->severity == SEV_CRIT ||
                                        (part == KUBE_PART_API && finding->severity == SEV_WARN)));
    if (finding->severity >= SEV_WARN) {
        EVIDENCE(ctx, ", ", finding->text); /* the report's first line quotes only the evidence */
    }
    if (finding->text[0] != '\0') {
        ITEM(ctx, is_fatal ? READY_STOP : result_of(finding->severity), view->region,
             finding->text);
    }
}

static void each_cluster(struct ready_ctx *ctx,
                         void (*report)(struct ready_ctx *ctx, const struct kube_view *view))
{
    struct kube_view view;
    for (size_t region = 0; region < view_regions(ctx->model); region++) {
        if (view_kube(ctx->model, region, &view)) {
            report(ctx, &view);
        }
    }
}

static void advise(struct ready_ctx *ctx, const char *remedy)
{
    if (ready_count(ctx, READY_WARN) + ready_count(ctx, READY_STOP) > 0) {
        ADD_REMEDY(ctx, remedy);
    }
}

/* ---- API servers and nodes ---- */

static void report_cluster(struct ready_ctx *ctx, const struct kube_view *view)
{
    report_counts(ctx, view, &view->nodes.list, (int64_t[]){view->nodes.ready, view->nodes.of},
                  " nodes ready");
    report_finding(ctx, view, KUBE_PART_API);
    if (view->api.is_shared && ctx->check->remedy.length == 0) {
        ADD_REMEDY(ctx, "give each region in `kubernetes.clusters` a context of its own cluster");
    }
    if (view->api.severity == SEV_OK) {
        report_finding(ctx, view, KUBE_PART_NODES);
    }
}

static void check_clusters(struct ready_ctx *ctx)
{
    each_cluster(ctx, report_cluster);
    EVIDENCE(ctx, "; operate_context is not checked here (see `farshore config check`)");
    if (ctx->check->remedy.length > 0) {
        return;
    }
    advise(ctx, "repair the cluster, or this machine's route to its API server; `kubectl --context "
                "CONTEXT get nodes` shows its state");
    if (ready_count(ctx, READY_UNKNOWN) > 0) {
        ADD_REMEDY(ctx, "check the kubeconfig context and its credentials, and grant the roles "
                        "that `farshore config rbac` prints");
    }
}

const struct ready_check_def ready_check_kubernetes = {
    .id = "kubernetes",
    .title = "each region's API server and nodes are ready",
    .consequence =
        "If {primary} fails, a failover may be unable to start the applications in Kubernetes.",
    .unknown = COULD_NOT_CHECK("the Kubernetes clusters"),
    .is_outside_nats = true,
    .is_of_any_topology = true,
    .applies = has_clusters,
    .run = check_clusters,
};

/* ---- workloads ---- */

static void report_workloads(struct ready_ctx *ctx, const struct kube_view *view)
{
    struct ready_number count;
    report_counts(ctx, view, &view->workloads.list,
                  (int64_t[]){view->workloads.ready, view->workloads.of}, " ready");
    report_finding(ctx, view, KUBE_PART_WORKLOADS);
    report_finding(ctx, view, KUBE_PART_GATEWAYS);
    if (view->workloads.hides_rollouts) {
        ctx->check->is_unchecked = true;
        EVIDENCE(ctx, ", Rollouts unknown (apply `farshore config rbac` again)");
    }
    if (view->workloads.unmatched > 0) {
        ADD_REMEDY(ctx, "check the names in `kubernetes.namespaces`, `replicas` and `nack`");
    }
    if (view->role != ROLE_STANDBY || view->workloads.to_start <= 0) {
        return;
    }
    EVIDENCE(ctx,
             ", replicas for a failover to start: ", ready_print(&count, view->workloads.to_start));
    if (!view_kube_config(ctx->model)->failover_scales) {
        ITEM(ctx, READY_WARN, view->region,
             "workloads are scaled down, and `kubernetes.steps` does not include scale");
    }
}

static void name_workload(struct ready_ctx *ctx, const struct kube_workload_view *row)
{
    char name[READY_NAME_BYTES];
    name_object(name, row->ref);
    if (row->state == KUBE_WORKLOAD_STANDBY_ONLY && row->primary_lacks > 0) {
        ITEM(ctx, READY_WARN, name, "is missing in the new primary");
    } else if (row->primary_lacks > 0 && row->primary->replicas <= 0) {
        struct ready_number planned;
        ITEM(ctx, READY_WARN, name, "is scaled to 0 in ", row->primary->ref.region,
             ", which has the users (planned: ", ready_print(&planned, row->primary_lacks), ")");
    } else if (row->state == KUBE_WORKLOAD_MISSING) {
        ITEM(ctx, READY_WARN, name, "is missing in the standby");
    } else if (row->has_other_image) {
        ITEM(ctx, READY_WARN, name, "has ",
             row->standby->images != NULL ? row->standby->images : "no image",
             " in the standby, and ",
             row->primary->images != NULL ? row->primary->images : "no image", " in the primary");
    } else {
        bool is_standby = row->standby != NULL && row->standby->ready < row->standby->replicas;
        const struct evt_kube_workload *workload = is_standby ? row->standby : row->primary;
        struct ready_number ready;
        struct ready_number replicas;
        ITEM(ctx, READY_WARN, name, "has ", ready_print(&ready, workload->ready), " of ",
             ready_print(&replicas, workload->replicas), " replicas ready in ",
             workload->ref.region);
    }
}

/* Would a failover know this workload's replicas without the primary's API server? */
static bool has_saved_replicas(const struct model *model, const struct kube_ref *ref)
{
    const struct kube_list_row *list =
        kube_list_of(kube_cluster_of(model, model_find_region(model, ref->region)), ref->kind);
    return kube_find_replicas(model, ref->namespace, ref->name) != NULL ||
           (list != NULL &&
            wide_minus(model->at_ns, list->saved_at_ns) <= kube_fresh_ns(model) + SAVED_NS);
}

/*
 * A process reads the saved workloads only when it starts, so only the command `check` can judge them.
 * The observer's own check reports the lists that it lacks.
 */
static void report_unsaved(struct ready_ctx *ctx, struct kube_pair roles)
{
    static const struct ready_cause unsaved = {
        .consequence = "If {primary} fails, a failover may not scale the standby's workloads, "
                       "because their replica counts are not saved.",
        .fix = "give the observer this configuration's Kubernetes settings and a working "
               "kubeconfig, or list the workloads under kubernetes.replicas"};
    struct observer_view observer;
    struct kube_workload_view row;
    view_observer(ctx->model, &observer);
    if (observer.state != OBSERVER_ALIVE || observer.host == NULL ||
        !text_equal(ctx->model->mode, "check") || !view_kube_config(ctx->model)->failover_scales) {
        return;
    }
    for (size_t at = 0; view_kube_next_workload(ctx->model, roles, &at, &row);) {
        if (row.primary != NULL && !has_saved_replicas(ctx->model, &row.primary->ref)) {
            ctx->cause = unsaved;
            ITEM(ctx, READY_WARN, row.primary->ref.region,
                 "the observer has not saved its workloads in the last 15 minutes");
            ready_add_remedy_once(ctx, unsaved.fix);
            return;
        }
    }
}

static void check_workloads(struct ready_ctx *ctx)
{
    const struct kube_pair roles = view_kube_roles(ctx->model);
    struct kube_workload_view row;
    if (view_kube_config(ctx->model)->namespaces == NULL ||
        view_kube_config(ctx->model)->namespaces[0] == '\0') {
        ctx->check->is_unchecked = true;
        EVIDENCE(ctx, "`kubernetes.namespaces` names no namespace");
        return;
    }
    each_cluster(ctx, report_workloads);
    for (size_t at = 0;
         can_list_more(ctx) && view_kube_next_workload(ctx->model, roles, &at, &row);) {
        if (row.severity == SEV_WARN) {
            name_workload(ctx, &row);
        }
    }
    advise(ctx,
           "deploy the same workloads and images to both regions, and repair or scale up those "
           "that are not ready");
    report_unsaved(ctx, roles);
}

const struct ready_check_def ready_check_workloads = {
    .id = "workloads",
    .title = "the standby has the primary's workloads and images",
    .consequence =
        "After a move to the other region, applications may be missing, not ready or outdated.",
    .unknown = COULD_NOT_CHECK("whether {standby} has the workloads of {primary}"),
    .is_outside_nats = true,
    .is_of_any_topology = true,
    .applies = has_clusters,
    .run = check_workloads,
};

/* ---- Velero ---- */

static void report_velero(struct ready_ctx *ctx, const struct kube_view *view)
{
    const struct kube_velero_view *velero = &view->velero;
    struct ready_number age;
    begin_evidence(ctx, view);
    ready_note_age(ctx, velero->list.age_ns);
    if (velero->list.trust == TRUST_OK && velero->last_good != NULL) {
        EVIDENCE(ctx, "last good backup ", ready_print_time(&age, velero->last_good_age_ns),
                 " ago");
    } else {
        EVIDENCE(ctx, velero->list.trust != TRUST_OK                  ? "unknown"
                      : velero->list.state == KUBE_LIST_NOT_INSTALLED ? "not installed"
                                                                      : "no good backup");
    }
    report_finding(ctx, view, KUBE_PART_VELERO);
    if (view->role == ROLE_STANDBY && velero->list.trust == TRUST_OK && velero->last_good == NULL &&
        view_kube_config(ctx->model)->failover_restores) {
        ITEM(ctx, READY_STOP, view->region,
             "`kubernetes.steps` includes restore, but there is no good backup to restore");
    }
}

static void check_velero(struct ready_ctx *ctx)
{
    each_cluster(ctx, report_velero);
    advise(ctx, "see `velero backup get` and `velero backup-location get` in both clusters, which "
                "must share a location");
}

const struct ready_check_def ready_check_velero = {
    .id = "velero",
    .title = "the last good backup is recent, and the standby sees it",
    .consequence = "If {primary} fails, {standby} may have no recent Velero backup to restore.",
    .unknown = COULD_NOT_CHECK("the Velero backups"),
    .is_outside_nats = true,
    .is_of_any_topology = true,
    .applies = has_clusters,
    .run = check_velero,
};

/* ---- Argo CD ---- */

static void report_argocd(struct ready_ctx *ctx, const struct kube_view *view)
{
    report_counts(ctx, view, &view->argocd.list, (int64_t[]){view->argocd.synced, view->argocd.of},
                  " synced");
    report_finding(ctx, view, KUBE_PART_ARGOCD);
    if (view->argocd.paused > 0) {
        ADD_REMEDY(ctx, "raise the replicas in Git to those that run in ", view->region,
                   ", or a sync will scale them down; then run `farshore run unfreeze --to ",
                   view->region, "`");
    }
    if (view->argocd.unmatched > 0) {
        ADD_REMEDY(ctx, "check the names in `kubernetes.argocd.applications`");
    }
}

static void describe_app(const struct ready_ctx *ctx, char out[KUBE_TEXT_BYTES],
                         const struct evt_kube_app *app, size_t region)
{
    char revision[13]; /* enough of a commit's hash */
    if (app == NULL) {
        return;
    }
    line_set(revision, sizeof(revision), app->revision != NULL ? app->revision : "no revision");
    const char *const parts[] = {out[0] != '\0' ? "; " : "",
                                 view_kube_region_name(ctx->model, region),
                                 ": ",
                                 app->sync != NULL ? app->sync : "Unknown",
                                 ", ",
                                 app->health != NULL ? app->health : "Unknown",
                                 ", ",
                                 revision,
                                 app->is_paused ? ", paused" : ""};
    for (size_t i = 0; i < ARRAY_COUNT(parts); i++) {
        line_add(out, KUBE_TEXT_BYTES, parts[i]);
    }
}

static bool is_paused(const struct evt_kube_app *app)
{
    return app != NULL && app->is_paused;
}

static void check_argocd(struct ready_ctx *ctx)
{
    const struct kube_pair roles = view_kube_roles(ctx->model);
    struct kube_app_view row;
    bool needs_sync = false;
    each_cluster(ctx, report_argocd);
    for (size_t at = 0; can_list_more(ctx) && view_kube_next_app(ctx->model, roles, &at, &row);) {
        char text[KUBE_TEXT_BYTES] = "";
        if (row.severity == SEV_WARN && row.ref->kind == KUBE_APPLICATION) {
            describe_app(ctx, text, row.primary, roles.primary);
            describe_app(ctx, text, row.standby, roles.standby);
            ITEM(ctx, READY_WARN, row.ref->name, text);
            /* A sync would undo the scale that the pause protects. */
            needs_sync = needs_sync || !(is_paused(row.primary) || is_paused(row.standby));
        }
    }
    if (needs_sync) {
        ADD_REMEDY(ctx, "sync both regions' Applications to the same revision");
    }
}

const struct ready_check_def ready_check_argocd = {
    .id = "argocd",
    .title = "both regions' Applications are synced, healthy and at one revision",
    .consequence = "After a failover, Argo CD may run another revision of the applications, or "
                   "scale them down.",
    .unknown = COULD_NOT_CHECK("the Applications of Argo CD"),
    .is_outside_nats = true,
    .is_of_any_topology = true,
    .applies = has_clusters,
    .run = check_argocd,
};

/* ---- External Secrets ---- */

static void report_secrets(struct ready_ctx *ctx, const struct kube_view *view)
{
    report_counts(ctx, view, &view->secrets.list,
                  (int64_t[]){view->secrets.ready, view->secrets.of}, " ready");
    report_finding(ctx, view, KUBE_PART_SECRETS);
}

static void name_secret(struct ready_ctx *ctx, const struct kube_secret_side *side)
{
    const struct evt_kube_secret *secret = side->secret;
    char name[READY_NAME_BYTES];
    struct ready_number age;
    if (secret != NULL && !secret->is_ready) {
        ITEM(ctx, READY_WARN, name_object(name, &secret->ref), "is not ready in ",
             secret->ref.region, secret->reason != NULL ? ": " : NULL, secret->reason);
    } else if (secret != NULL && (side->is_stale || side->is_behind)) {
        ITEM(ctx, READY_WARN, name_object(name, &secret->ref), "was last refreshed ",
             ready_print_time(&age, side->refresh_age_ns), " ago in ", secret->ref.region);
    }
}

static void check_secrets(struct ready_ctx *ctx)
{
    const struct kube_pair roles = view_kube_roles(ctx->model);
    struct kube_secret_view row;
    each_cluster(ctx, report_secrets);
    for (size_t at = 0;
         can_list_more(ctx) && view_kube_next_secret(ctx->model, roles, &at, &row);) {
        name_secret(ctx, &row.primary);
        name_secret(ctx, &row.standby);
    }
    advise(ctx, "see `kubectl describe externalsecret` for the error, and check that region's "
                "secret store");
}

const struct ready_check_def ready_check_secrets = {
    .id = "secrets",
    .title = "both regions' ExternalSecrets are ready and refreshed in time",
    .consequence = "After a failover, applications may start with missing or outdated secrets.",
    .unknown = COULD_NOT_CHECK("the ExternalSecrets"),
    .is_outside_nats = true,
    .is_of_any_topology = true,
    .applies = has_clusters,
    .run = check_secrets,
};

/* ---- controllers ---- */

/* A move pauses the others, and external-dns may manage other records than ours. */
static enum ready_result result_of_controller(const struct model *model, size_t region,
                                              const struct kube_controller_view *row)
{
    bool stops_nack =
        view_kube_config(model)->failover_freezes && view_kube_nack(model, region) != NULL;
    return kube_is_nack_object(row->ref->kind) && !stops_nack ? READY_WARN : READY_GO;
}

static void report_controllers(struct ready_ctx *ctx, const struct kube_view *view)
{
    size_t region = view_kube_region(ctx->model, view->region);
    struct kube_controller_view row;
    char name[READY_NAME_BYTES];
    struct ready_number found;
    int64_t counts[KUBE_CONTROLLERS] = {0};
    const char *separator = "";
    for (size_t at = 0; view_kube_next_controller(ctx->model, region, &at, &row);) {
        counts[row.controller]++;
        ctx->check->is_unchecked |= row.controller == KUBE_CONTROLLER_UNKNOWN;
        enum ready_result result = result_of_controller(ctx->model, region, &row);
        if (!can_list_more(ctx) && result <= ctx->check->result) {
            continue;
        }
        if (row.controller == KUBE_CONTROLLER_UNKNOWN) {
            ITEM(ctx, result, name_object(name, row.ref), "is managed by ", row.targets, " in ",
                 view->region, ", which farshore cannot pause; it may undo a scale");
        } else {
            ITEM(ctx, result, name_object(name, row.ref),
                 name_of(&names_kube_controller, row.controller), " in ", view->region,
                 " can undo ", row.undoes, row.targets != NULL ? " of " : NULL, row.targets);
        }
    }
    begin_evidence(ctx, view);
    for (unsigned i = 0; i < KUBE_CONTROLLERS; i++) {
        if (counts[i] > 0) {
            EVIDENCE(ctx, separator, name_of(&names_kube_controller, i), " (",
                     ready_print(&found, counts[i]), ")");
            separator = ", ";
        }
    }
    enum kube_kind kind = KUBE_KINDS;
    struct kube_list_view list = view_kube_controller_list(ctx->model, region, &kind);
    if (list.trust == TRUST_OK) {
        EVIDENCE(ctx, separator[0] == '\0' ? "none found" : "");
    } else {
        EVIDENCE(ctx, separator[0] == '\0' ? "unknown" : ", others unknown");
        ITEM(ctx, READY_UNKNOWN, view->region, name_of(&names_kube_kind, kind),
             " objects could not be listed; see `farshore config rbac`");
    }
}

static void check_controllers(struct ready_ctx *ctx)
{
    each_cluster(ctx, report_controllers);
    advise(ctx, "name NACK's Deployment in `kubernetes.nack` and keep freeze in "
                "`kubernetes.steps`, so that a move stops NACK");
}

const struct ready_check_def ready_check_controllers = {
    .id = "controllers",
    .title = "no controller would undo a failover",
    .consequence = "A Kubernetes controller may undo a failover.",
    .unknown = COULD_NOT_CHECK("whether a Kubernetes controller would undo a failover"),
    .is_outside_nats = true,
    .is_of_any_topology = true,
    .applies = has_clusters,
    .run = check_controllers,
};
