/*
 * kube_detail.c - the popup of a row on the Kubernetes page: its state, then each cluster's object in full.
 *
 * See: tests/unit/ui/kube/test_kube.c
 */
#include "kube_rows.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#include "ui/streams/stream_detail.h"

/* Wrapped at blanks, and inside a word that is longer than a line, such as an image with its digest. */
static void put_text(struct detail *detail, const char *label, const char *text)
{
    while (text != NULL && text[0] != '\0') {
        struct line line = detail_next(detail, label);
        int cols = line_left(&line) > 2 ? line_left(&line) - 1 : 1;
        size_t length = words_that_fit(text, cols, detail->area->grid->is_ascii);
        char part[UI_LINE_BYTES];
        length = length > 0 ? length : (size_t)cols + (cols < 4 ? 3 : 0); /* a whole character */
        text_copy(part, length < sizeof(part) ? length + 1 : sizeof(part), text);
        line_put(&line, ROLE_TEXT, part);
        text += part[0] != '\0' ? strlen(part) : 1;
        text += strspn(text, " ");
        label = "";
    }
}

static void put_workload(struct detail *detail, const struct evt_kube_workload *workload)
{
    struct line line = detail_next(detail, "pods ready");

    line_printf(&line, workload->ready < workload->replicas ? ROLE_WARN : ROLE_TEXT,
                "%" PRId64 " of %" PRId64, workload->ready, workload->replicas);
    put_text(detail, "problem", workload->problem);
    put_text(detail, "images", workload->images);
    put_text(detail, "Application", workload->application);
}

static void put_plan(struct detail *detail, const struct kube_workload_view *view)
{
    struct line line = detail_next(detail, "planned replicas");

    if (view->planned < 0) {
        line_put(&line, ROLE_UNKNOWN, "unknown: add it to kubernetes.replicas");
    } else {
        line_printf(&line, ROLE_TEXT, "%" PRId64 ", %s", view->planned,
                    view->is_planned_by_config ? "from kubernetes.replicas" : "as in the primary");
    }
    if (view->undone_by != NULL) {
        char text[UI_LINE_BYTES];
        (void)snprintf(text, sizeof(text), "%s %.253s undoes a scale unless it is paused.",
                       name_of(&names_kube_kind, view->undone_by->ref.kind),
                       view->undone_by->ref.name);
        put_text(detail, "automated sync", text);
    }
}

static void put_secret(struct detail *detail, const struct kube_secret_side *side)
{
    detail_text(detail, "ready", side->secret->is_ready ? "yes" : "no");
    put_text(detail, "reason", side->secret->reason);
    detail_ago(detail, "refreshed", side->refresh_age_ns);
    detail_age(detail, "refresh interval",
               side->secret->refresh_interval_ns > 0 ? side->secret->refresh_interval_ns : -1);
    put_text(detail, "store", side->secret->store);
}

static void put_app(struct detail *detail, const struct evt_kube_app *app)
{
    struct line line;

    detail_text(detail, "sync", app->sync);
    detail_text(detail, "health", app->health);
    put_text(detail, "revision", app->revision);
    put_text(detail, "last operation", app->operation);
    line = detail_next(detail, "sync policy");
    line_printf(&line, ROLE_TEXT, "%s%s%s%s",
                app->is_paused      ? "paused by farshore"
                : app->is_automated ? "automated"
                                    : "manual",
                app->self_heals ? ", self-heal" : "", app->prunes ? ", prune" : "",
                app->ignores_replicas ? ", ignores replicas" : "");
    put_text(detail, "destination", app->target_namespace);
    put_text(detail, "cluster", app->destination);
    put_text(detail, "owner", app->owner);
}

static void put_errors(struct detail *detail, int64_t errors)
{
    if (errors > 0) {
        struct line line = detail_next(detail, "errors");
        line_tally(&line, ROLE_WARN, (uint64_t)errors);
    }
}

static void put_backup(struct detail *detail, const struct evt_kube_backup *backup)
{
    detail_text(detail, "phase", backup->phase);
    detail_time(detail, "started", backup->started_at_ns);
    detail_time(detail, "completed", backup->completed_at_ns);
    detail_time(detail, "expires", backup->expires_at_ns);
    put_errors(detail, backup->errors);
    put_text(detail, "schedule", backup->schedule);
    put_text(detail, "location", backup->location);
}

static void put_location(struct detail *detail, const struct evt_kube_location *location)
{
    detail_text(detail, "phase", location->phase);
    put_text(detail, "message", location->message);
    detail_text(detail, "access mode", location->is_read_only ? "ReadOnly" : "ReadWrite");
    detail_text(detail, "default", location->is_default ? "yes" : "no");
    detail_time(detail, "last synced", location->synced_at_ns);
}

static void put_node(struct detail *detail, const struct evt_kube_node *node)
{
    detail_text(detail, "ready", node->is_ready ? "yes" : "no");
    put_text(detail, "reason", node->reason);
    detail_text(detail, "cordoned", node->is_unschedulable ? "yes" : "no");
    put_text(detail, "zone", node->zone);
}

static void put_store(struct detail *detail, const struct evt_kube_secret_store *store)
{
    detail_text(detail, "ready", store->is_ready ? "yes" : "no");
    put_text(detail, "reason", store->reason);
}

static void put_schedule(struct detail *detail, const struct evt_kube_schedule *schedule)
{
    detail_text(detail, "phase", schedule->phase);
    detail_text(detail, "paused", schedule->is_paused ? "yes" : "no");
    put_text(detail, "schedule", schedule->cron);
    detail_time(detail, "last backup", schedule->last_backup_at_ns);
}

static void put_restore(struct detail *detail, const struct evt_kube_restore *restore)
{
    detail_text(detail, "phase", restore->phase);
    put_text(detail, "backup", restore->backup);
    detail_time(detail, "completed", restore->completed_at_ns);
    put_errors(detail, restore->errors);
}

static void put_object(struct detail *detail, const struct kube_row *row, enum kube_side side)
{
    const void *object = row->object[side];

    switch (row->kind) {
    case KUBE_DEPLOYMENT:
    case KUBE_STATEFULSET:
    case KUBE_ROLLOUT:
        put_workload(detail, object);
        break;
    case KUBE_EXTERNAL_SECRET:
        put_secret(detail, side == KUBE_PRIMARY ? &row->u.secret.primary : &row->u.secret.standby);
        break;
    case KUBE_APPLICATION:
    case KUBE_KUSTOMIZATION:
    case KUBE_HELM_RELEASE:
        put_app(detail, object);
        break;
    case KUBE_BACKUP:
        put_backup(detail, object);
        break;
    case KUBE_BACKUP_LOCATION:
        put_location(detail, object);
        break;
    case KUBE_NODE:
        put_node(detail, object);
        break;
    case KUBE_SECRET_STORE:
    case KUBE_CLUSTER_SECRET_STORE:
        put_store(detail, object);
        break;
    case KUBE_SCHEDULE:
        put_schedule(detail, object);
        break;
    case KUBE_RESTORE:
        put_restore(detail, object);
        break;
    case KUBE_GATEWAY:
    case KUBE_API_GATEWAY:
        put_text(detail, "hosts", ((const struct evt_kube_gateway *)object)->hosts);
        put_text(detail, "ports", ((const struct evt_kube_gateway *)object)->ports);
        break;
    case KUBE_APPLICATION_SET:
    case KUBE_HPA:
    case KUBE_SCALED_OBJECT:
    case KUBE_NACK_CONSUMER:
    case KUBE_NACK_KEY_VALUE:
    case KUBE_NACK_OBJECT_STORE:
    case KUBE_NACK_DEPLOYMENT:
    case KUBE_NACK_STREAM:
    case KUBE_DNS_ENDPOINT:
    case KUBE_KINDS:
        break; /* these appear only as controllers */
    }
}

static void put_api(struct detail *detail, const struct kube_view *cluster)
{
    const struct kube_api_view *api = &cluster->api;
    struct line line = detail_next(detail, "state");

    line_state(&line, api->severity, name_of(&names_kube_api_state, api->state));
    put_text(detail, "reason", api->detail);
    put_text(detail, "context", cluster->context);
    detail_text(detail, "version", api->version);
    detail_ago(detail, "last response", api->response_age_ns);
}

/* "us-west-2   standby, read 3s ago" */
static void put_heading(struct detail *detail, const char *region, enum kube_side side,
                        enum trust trust, int64_t age_ns)
{
    (void)detail_next(detail, "");
    struct line line = detail_next(detail, "");

    line.at = 1;
    line_put(&line, ROLE_TITLE, region);
    line_put(&line, ROLE_TEXT, side == KUBE_PRIMARY ? "  primary" : "  standby");
    if (age_ns < 0) {
        line_put(&line, ROLE_UNKNOWN, ", never read");
        return;
    }
    enum theme_role role = trust == TRUST_OK ? ROLE_DIM : ROLE_STALE;
    line_put(&line, role, trust == TRUST_OK ? ", read " : ", STALE: last read ");
    line_age(&line, role, 0, age_ns);
    line_put(&line, role, " ago");
}

static void put_side(const struct kube_clusters *clusters, const struct kube_row *row,
                     enum kube_side side, struct detail *detail)
{
    const struct kube_view *cluster = &clusters->overview->cluster[side];
    const struct kube_list_view *list = &clusters->lists[side][row->kind];
    char text[KUBE_CELL_BYTES];

    if (row->type == KUBE_ROW_API) {
        put_heading(detail, cluster->region, side, cluster->api.trust, cluster->api.age_ns);
        put_api(detail, cluster);
        return;
    }
    put_heading(detail, cluster->region, side, list->trust, list->age_ns);
    put_text(detail, "list error", list->state == KUBE_LIST_NOT_INSTALLED ? NULL : list->detail);
    if (row->type == KUBE_ROW_CONTROLLER) {
        detail_text(detail, "found as", name_of(&names_kube_kind, row->kind));
        put_text(detail, "undoes", row->u.controller.undoes);
        put_text(detail,
                 row->u.controller.controller == KUBE_CONTROLLER_UNKNOWN ? "managed by" : "manages",
                 row->u.controller.targets != NULL ? row->u.controller.targets : "unknown");
    } else if (row->object[side] != NULL) {
        put_object(detail, row, side);
    } else {
        enum theme_role role = kube_cell_text(clusters, row, side, text);
        detail_wrapped(detail, "state", role, text);
    }
}

void kube_row_detail(const struct kube_clusters *clusters, const struct kube_row *row,
                     struct detail *detail)
{
    struct line line = detail_next(detail, "state");
    bool is_workload = kube_is_workload(row->kind);

    line_state(&line, row->severity, row->state);
    line_put(&line, ROLE_STALE, row->is_stale ? "  (last known)" : "");
    detail_wrapped(detail, "", ROLE_DIM, row->meaning != NULL ? row->meaning : "");
    if (row->type == KUBE_ROW_OBJECT && is_workload) {
        put_plan(detail, &row->u.workload);
    }
    for (int column = 0; column < KUBE_SIDES; column++) {
        enum kube_side side = kube_side_at(clusters, column);
        bool is_local = row->type == KUBE_ROW_CONTROLLER ||
                        (row->type == KUBE_ROW_OBJECT && row->kind == KUBE_NODE);
        if (clusters->overview->has_cluster[side] && (!is_local || row->object[side] != NULL)) {
            put_side(clusters, row, side, detail);
        }
    }
}
