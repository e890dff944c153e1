/*
 * kube_cells.c - what one cluster has of a row, in the few columns of a table cell.
 *
 * See: tests/unit/ui/kube/test_kube.c
 */
#include "kube_rows.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#define TEXT_BYTES (KUBE_CELL_BYTES - 1) /* after the "~" of a stale cell */
#define REVISION_CHARS 7
#define DIGEST_CHARS 8

static const char *or_unknown(const char *text)
{
    return text != NULL ? text : "unknown";
}

/* The first of the images that differs from the other cluster's; the first if none does. */
static const char *differing_image(const char *images, const char *others)
{
    for (const char *at = images; others != NULL;) {
        size_t length = strcspn(at, " ");
        if (length != strcspn(others, " ") || strncmp(at, others, length) != 0) {
            return at;
        }
        if (at[length] == '\0') {
            break;
        }
        at += length + 1;
        others += length + (others[length] != '\0' ? 1 : 0);
    }
    return images;
}

/* "tag 1.4.2" of "registry/shop/api:1.4.2", the start of a digest, or the name of an image with neither. */
static void image_tag(const char *image, char out[TEXT_BYTES])
{
    size_t end = strcspn(image, " ");
    size_t start = end;
    bool has_digest = memchr(image, '@', end) != NULL;

    while (start > 0 && image[start - 1] != ':' && image[start - 1] != '/') {
        start--;
    }
    size_t most = has_digest ? DIGEST_CHARS : 64;
    bool has_tag = start > 0 && image[start - 1] == ':';
    (void)snprintf(out, TEXT_BYTES, "%s%.*s",
                   has_digest ? "@"
                   : has_tag  ? "tag "
                              : "",
                   (int)(end - start < most ? end - start : most), image + start);
}

static bool workload_text(const struct kube_workload_view *view, enum kube_side side, char *out)
{
    const struct evt_kube_workload *own = side == KUBE_PRIMARY ? view->primary : view->standby;
    const struct evt_kube_workload *other = side == KUBE_PRIMARY ? view->standby : view->primary;
    char tag[TEXT_BYTES] = "no image";
    char planned[48] = "";

    if (own->images != NULL) {
        image_tag(differing_image(own->images, other != NULL ? other->images : NULL), tag);
    }
    if (side == KUBE_STANDBY && view->to_start > 0) {
        (void)snprintf(planned, sizeof(planned), ", needs %" PRId64, view->planned);
    }
    if (view->has_other_image) {
        (void)snprintf(out, TEXT_BYTES, "%" PRId64 "/%" PRId64 ", %.48s%s", own->ready,
                       own->replicas, tag, planned);
    } else {
        (void)snprintf(out, TEXT_BYTES, "%" PRId64 "/%" PRId64 "%s, %.48s", own->ready,
                       own->replicas, planned, own->problem != NULL ? own->problem : tag);
    }
    return own->ready >= own->replicas && (side == KUBE_PRIMARY || !view->has_other_image);
}

static bool secret_text(const struct kube_secret_side *side, char *out)
{
    char age[DURATION_TEXT_BYTES];

    (void)duration_print_age(age, side->refresh_age_ns);
    if (!side->secret->is_ready) {
        text_copy(out, TEXT_BYTES,
                  side->secret->reason != NULL ? side->secret->reason : "not ready");
    } else if (side->refresh_age_ns < 0) {
        text_copy(out, TEXT_BYTES, "never synced");
    } else {
        (void)snprintf(out, TEXT_BYTES, "synced %s ago", age);
    }
    return side->secret->is_ready && !side->is_stale && !side->is_behind;
}

/* What is wrong comes first, because a narrow cell shows only that. */
static bool app_text(const struct evt_kube_app *app, char *out)
{
    const char *health = or_unknown(app->health);
    const char *sync = or_unknown(app->sync);
    bool is_healthy = text_equal(health, "Healthy");
    bool is_synced = text_equal(sync, "Synced");
    char revision[REVISION_CHARS + 1];

    text_copy(revision, sizeof(revision), or_unknown(app->revision));
    if (is_healthy && is_synced) {
        (void)snprintf(out, TEXT_BYTES, "%s%s, Synced, Healthy", app->is_paused ? "paused, " : "",
                       revision);
    } else {
        (void)snprintf(out, TEXT_BYTES, "%.40s, %s%s, %.40s", is_healthy ? sync : health,
                       app->is_paused ? "paused, " : "", revision, is_healthy ? health : sync);
    }
    return is_healthy && is_synced;
}

static bool backup_text(const struct model *model, const struct evt_kube_backup *backup, char *out)
{
    const char *phase = backup->phase != NULL ? backup->phase : "New";
    int64_t now_ns = model_at_ns(model);
    char age[DURATION_TEXT_BYTES];

    if (backup->started_at_ns > 0) {
        (void)duration_print_age(
            age, now_ns > backup->started_at_ns ? now_ns - backup->started_at_ns : 0);
        (void)snprintf(out, TEXT_BYTES, "%s old, %.60s", age, phase);
    } else {
        text_copy(out, TEXT_BYTES, phase);
    }
    return strstr(phase, "Failed") == NULL;
}

static bool location_text(const struct evt_kube_location *location, char *out)
{
    (void)snprintf(out, TEXT_BYTES, "%.60s%s", or_unknown(location->phase),
                   location->is_read_only ? ", read-only" : "");
    return !text_equal(location->phase, "Unavailable");
}

static bool node_text(const struct evt_kube_node *node, char *out)
{
    const char *more = node->is_ready ? node->zone : node->reason;

    (void)snprintf(out, TEXT_BYTES, "%s%s%s%.60s", node->is_ready ? "Ready" : "NotReady",
                   node->is_unschedulable ? ", cordoned" : "", more != NULL ? ", " : "",
                   more != NULL ? more : "");
    return node->is_ready;
}

static bool store_text(const struct evt_kube_secret_store *store, char *out)
{
    text_copy(out, TEXT_BYTES,
              store->is_ready         ? "Ready"
              : store->reason != NULL ? store->reason
                                      : "not ready");
    return store->is_ready;
}

static bool schedule_text(const struct evt_kube_schedule *schedule, char *out)
{
    (void)snprintf(out, TEXT_BYTES, "%.60s, %.60s",
                   schedule->is_paused ? "paused" : or_unknown(schedule->phase),
                   or_unknown(schedule->cron));
    return !text_equal(schedule->phase, "FailedValidation");
}

static bool restore_text(const struct evt_kube_restore *restore, char *out)
{
    const char *phase = restore->phase != NULL ? restore->phase : "New";

    (void)snprintf(out, TEXT_BYTES, "%.60s, from %.80s", phase, or_unknown(restore->backup));
    return strstr(phase, "Failed") == NULL;
}

/* Like the functions above, this returns whether the object is healthy in that cluster. */
static bool object_text(const struct model *model, const struct kube_row *row, enum kube_side side,
                        char *out)
{
    const void *object = row->object[side];

    if (row->type == KUBE_ROW_CONTROLLER) {
        (void)snprintf(out, TEXT_BYTES, "%s %s",
                       row->u.controller.controller == KUBE_CONTROLLER_UNKNOWN ? "may undo"
                                                                               : "undoes",
                       row->u.controller.undoes);
        return row->severity < SEV_WARN;
    }
    switch (row->kind) {
    case KUBE_DEPLOYMENT:
    case KUBE_STATEFULSET:
    case KUBE_ROLLOUT:
        return workload_text(&row->u.workload, side, out);
    case KUBE_EXTERNAL_SECRET:
        return secret_text(side == KUBE_PRIMARY ? &row->u.secret.primary : &row->u.secret.standby,
                           out);
    case KUBE_APPLICATION:
    case KUBE_KUSTOMIZATION:
    case KUBE_HELM_RELEASE:
        return app_text(object, out);
    case KUBE_BACKUP:
        return backup_text(model, object, out);
    case KUBE_BACKUP_LOCATION:
        return location_text(object, out);
    case KUBE_NODE:
        return node_text(object, out);
    case KUBE_SECRET_STORE:
    case KUBE_CLUSTER_SECRET_STORE:
        return store_text(object, out);
    case KUBE_SCHEDULE:
        return schedule_text(object, out);
    case KUBE_RESTORE:
        return restore_text(object, out);
    case KUBE_GATEWAY:
    case KUBE_API_GATEWAY:
        text_copy(out, TEXT_BYTES, or_unknown(((const struct evt_kube_gateway *)object)->hosts));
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
        out[0] = '\0';
        break;
    }
    return true;
}

static enum theme_role api_text(const struct kube_api_view *api, char out[KUBE_CELL_BYTES])
{
    const char *more = api->state == KUBE_API_OK ? api->version : api->detail;
    bool is_stale = api->trust == TRUST_STALE;

    (void)snprintf(out, KUBE_CELL_BYTES, "%s%s%s%.120s", is_stale ? "~" : "",
                   name_of(&names_kube_api_state, api->state), more != NULL ? ", " : "",
                   more != NULL ? more : "");
    return is_stale                  ? ROLE_STALE
           : api->severity == SEV_OK ? ROLE_TEXT
                                     : role_of_severity(api->severity);
}

static enum theme_role list_cell_text(const struct kube_list_view *list, char out[KUBE_CELL_BYTES])
{
    bool has_failed = list->state == KUBE_LIST_FORBIDDEN || list->state == KUBE_LIST_FAILED;

    if (list->skipped > 0 && !has_failed) {
        (void)snprintf(out, KUBE_CELL_BYTES, "%" PRId64 " not shown", list->skipped);
        return ROLE_WARN;
    }
    text_copy(out, KUBE_CELL_BYTES, name_of(&names_kube_list_state, list->state));
    return has_failed ? ROLE_WARN : ROLE_DIM;
}

enum theme_role kube_cell_text(const struct kube_clusters *clusters, const struct kube_row *row,
                               enum kube_side side, char out[KUBE_CELL_BYTES])
{
    const struct kube_list_view *list = &clusters->lists[side][row->kind];
    bool is_stale = list->trust != TRUST_OK;

    text_copy(out, KUBE_CELL_BYTES, "-");
    if (!clusters->overview->has_cluster[side]) {
        return ROLE_NO_VALUE;
    }
    if (row->type == KUBE_ROW_API) {
        return api_text(&clusters->overview->cluster[side].api, out);
    }
    if (row->type == KUBE_ROW_LIST) {
        return list_cell_text(list, out);
    }
    if (row->object[side] != NULL) {
        out[0] = '~';
        bool is_healthy = object_text(clusters->model, row, side, out + (is_stale ? 1 : 0));
        (void)text_drop_partial(out);
        return is_stale ? ROLE_STALE : is_healthy ? ROLE_TEXT : ROLE_WARN;
    }
    if (row->type == KUBE_ROW_CONTROLLER || row->kind == KUBE_NODE) {
        return ROLE_NO_VALUE;
    }
    (void)snprintf(out, KUBE_CELL_BYTES, "%s%s",
                   is_stale && list->trust != TRUST_UNKNOWN ? "~" : "",
                   list->state == KUBE_LIST_NOT_INSTALLED ? "not installed"
                   : list->trust == TRUST_UNKNOWN         ? "unknown"
                                                          : "not found");
    return list->trust == TRUST_UNKNOWN ? ROLE_UNKNOWN : is_stale ? ROLE_STALE : ROLE_DIM;
}
