/*
 * kube_compare.c - the standby's objects against the primary's, matched by namespace, name and kind.
 *
 * Both tables are sorted, so one merge pairs them. A cursor holds the position in each.
 */
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "kube_impl.h"

#define CURSOR_BASE ((size_t)KUBE_OBJECTS_MOST + 1)
#define REFRESH_SLACK_NS (5 * NS_PER_S) /* for the controller's queue and for clock skew */

static_assert(CURSOR_BASE <= UINT32_MAX / CURSOR_BASE, "two positions fit into a 32-bit cursor");

bool kube_next_match(const struct model *model, struct kube_pair pair, enum kube_store store,
                     size_t *cursor, struct kube_match *out)
{
    const struct kube_cluster_row *primary = kube_cluster_of(model, pair.primary);
    const struct kube_cluster_row *standby = kube_cluster_of(model, pair.standby);
    const struct kube_ref *left = kube_object_at(primary, store, *cursor / CURSOR_BASE);
    const struct kube_ref *right = kube_object_at(standby, store, *cursor % CURSOR_BASE);
    if (left == NULL && right == NULL) {
        return false;
    }
    int order = left == NULL ? 1 : right == NULL ? -1 : kube_compare(left, right);
    *out = (struct kube_match){.ref = order <= 0 ? left : right,
                               .primary = order <= 0 ? left : NULL,
                               .standby = order >= 0 ? right : NULL};
    out->is_known =
        kube_is_listed(primary, out->ref->kind) && kube_is_listed(standby, out->ref->kind);
    *cursor += (order <= 0 ? CURSOR_BASE : 0) + (order >= 0 ? 1 : 0);
    return true;
}

enum severity kube_severity_of_missing(const struct model *model)
{
    return model->kube.config->failover_restores ? SEV_INFO : SEV_WARN;
}

/* ---- workloads ---- */

static enum kube_workload_state state_of(const struct kube_workload_view *view, bool is_known)
{
    if (view->primary == NULL || view->standby == NULL) {
        return !is_known               ? KUBE_WORKLOAD_UNKNOWN
               : view->standby == NULL ? KUBE_WORKLOAD_MISSING
                                       : KUBE_WORKLOAD_STANDBY_ONLY;
    }
    if (view->has_other_image) {
        return KUBE_WORKLOAD_OTHER_IMAGE;
    }
    if (view->standby->ready < view->standby->replicas) {
        return KUBE_WORKLOAD_NOT_READY;
    }
    return view->to_start > 0 ? KUBE_WORKLOAD_SCALED_DOWN : KUBE_WORKLOAD_READY;
}

static enum severity severity_of_workload(const struct model *model,
                                          const struct kube_workload_view *view)
{
    if ((view->primary_lacks > 0 && (view->primary == NULL || view->primary->replicas <= 0)) ||
        (view->primary != NULL && view->primary->ready < view->primary->replicas) ||
        (view->standby != NULL && view->standby->ready < view->standby->replicas)) {
        return SEV_WARN;
    }
    switch (view->state) {
    case KUBE_WORKLOAD_UNKNOWN:
        return SEV_UNKNOWN;
    case KUBE_WORKLOAD_MISSING:
        return kube_severity_of_missing(model);
    case KUBE_WORKLOAD_OTHER_IMAGE:
    case KUBE_WORKLOAD_NOT_READY:
        return SEV_WARN;
    case KUBE_WORKLOAD_STANDBY_ONLY:
    case KUBE_WORKLOAD_SCALED_DOWN:
        return SEV_INFO;
    case KUBE_WORKLOAD_READY:
        break;
    }
    return SEV_OK;
}

static int64_t count_primary_lacks(const struct model *model, struct kube_pair pair,
                                   const struct kube_workload_view *view)
{
    bool has_taken_over = kube_has_taken_over(model, pair);
    if (view->state == KUBE_WORKLOAD_UNKNOWN || (view->primary == NULL && !has_taken_over)) {
        return 0;
    }
    int64_t wanted = view->is_planned_by_config                ? view->planned
                     : has_taken_over && view->standby != NULL ? wide_count(view->standby->replicas)
                                                               : 0;
    return wide_count(wanted - (view->primary != NULL ? wide_count(view->primary->replicas) : 0));
}

bool view_kube_next_workload(const struct model *model, struct kube_pair pair, size_t *cursor,
                             struct kube_workload_view *out)
{
    struct kube_match match;
    if (!kube_next_match(model, pair, KUBE_WORKLOADS, cursor, &match)) {
        return false;
    }
    const struct evt_kube_workload *primary = (const struct evt_kube_workload *)match.primary;
    const struct evt_kube_workload *standby = (const struct evt_kube_workload *)match.standby;
    const struct evt_kube_replicas *entry =
        kube_find_replicas(model, match.ref->namespace, match.ref->name);
    *out = (struct kube_workload_view){.ref = match.ref,
                                       .primary = primary,
                                       .standby = standby,
                                       .planned = entry != NULL     ? wide_count(entry->count)
                                                  : primary != NULL ? wide_count(primary->replicas)
                                                                    : -1,
                                       .is_planned_by_config = entry != NULL,
                                       .has_other_image =
                                           primary != NULL && standby != NULL &&
                                           !text_equal(primary->images, standby->images)};
    if (standby != NULL) {
        out->to_start = wide_count(out->planned - wide_count(standby->replicas));
    }
    /* Even without self-heal, the next commit to the repository starts a sync. */
    const struct evt_kube_app *app =
        standby != NULL ? view_kube_workload_deployer(model, pair.standby, standby) : NULL;
    out->undone_by =
        app != NULL && app->is_automated && kube_sync_resets(app, standby) ? app : NULL;
    out->state = state_of(out, match.is_known);
    out->primary_lacks = count_primary_lacks(model, pair, out);
    out->severity = severity_of_workload(model, out);
    return true;
}

/* ---- Argo CD ---- */

bool kube_app_is_synced(const struct evt_kube_app *app)
{
    return text_equal(app->sync, "Synced");
}

bool kube_app_is_healthy(const struct evt_kube_app *app)
{
    return text_equal(app->health, "Healthy");
}

static bool needs_attention(const struct evt_kube_app *app)
{
    return app != NULL && (!kube_app_is_synced(app) || !kube_app_is_healthy(app) || app->is_paused);
}

/* The one of the match's objects that is shown in the region; NULL none. */
static const struct evt_kube_app *app_of(const struct model *model, const struct kube_match *match,
                                         size_t region)
{
    const struct kube_ref *const refs[] = {match->standby, match->primary};
    for (size_t i = 0; i < 2; i++) {
        const struct evt_kube_app *app = (const struct evt_kube_app *)refs[i];
        if (app != NULL && kube_shown_in(model, app) == region) {
            return app;
        }
    }
    return NULL;
}

bool view_kube_next_app(const struct model *model, struct kube_pair pair, size_t *cursor,
                        struct kube_app_view *out)
{
    struct kube_match match = {0};
    const struct evt_kube_app *primary = NULL, *standby = NULL;
    while (primary == NULL && standby == NULL) {
        if (!kube_next_match(model, pair, KUBE_APPS, cursor, &match)) {
            return false;
        }
        if (match.ref->kind != KUBE_APPLICATION_SET &&
            view_kube_is_selected(model, (const struct evt_kube_app *)match.ref)) {
            primary = app_of(model, &match, pair.primary);
            standby = app_of(model, &match, pair.standby);
        }
    }
    *out = (struct kube_app_view){.ref = match.ref, .primary = primary, .standby = standby};
    if (primary != NULL && standby != NULL && primary->revision != NULL &&
        standby->revision != NULL) {
        out->is_same_revision = text_equal(primary->revision, standby->revision) ? TRI_YES : TRI_NO;
    }
    /* The regions may give their Applications different names, so one without a counterpart is no fault. */
    out->severity =
        needs_attention(primary) || needs_attention(standby) || out->is_same_revision == TRI_NO
            ? SEV_WARN
        : out->is_same_revision == TRI_YES ? SEV_OK
        : match.is_known                   ? SEV_INFO
                                           : SEV_UNKNOWN;
    return true;
}

/* ---- External Secrets ---- */

/* Staleness is judged as of the list: a cluster that cannot be read may well refresh its secrets. */
static struct kube_secret_side side_of(const struct model *model, size_t region,
                                       const struct kube_ref *own, const struct kube_ref *other)
{
    const struct evt_kube_secret *secret = (const struct evt_kube_secret *)own;
    struct kube_secret_side out = {.secret = secret, .refresh_age_ns = -1};
    if (secret == NULL || secret->refreshed_at_ns <= 0) {
        return out;
    }
    out.refresh_age_ns = wide_count(wide_add(model->at_ns, -secret->refreshed_at_ns));
    if (secret->refresh_interval_ns <= 0) {
        return out;
    }
    int64_t listed_age_ns =
        out.refresh_age_ns - wide_count(view_kube_list(model, region, KUBE_EXTERNAL_SECRET).age_ns);
    int64_t due_ns = wide_add(secret->refresh_interval_ns, REFRESH_SLACK_NS);
    int64_t other_at_ns =
        other != NULL ? wide_count(((const struct evt_kube_secret *)other)->refreshed_at_ns) : 0;
    out.is_stale = listed_age_ns > wide_add(due_ns, secret->refresh_interval_ns);
    out.is_behind = listed_age_ns > due_ns && other_at_ns - secret->refreshed_at_ns > due_ns;
    return out;
}

static bool is_unhealthy(const struct kube_secret_side *side)
{
    return side->secret != NULL && (!side->secret->is_ready || side->is_stale || side->is_behind);
}

bool view_kube_next_secret(const struct model *model, struct kube_pair pair, size_t *cursor,
                           struct kube_secret_view *out)
{
    struct kube_match match;
    if (!kube_next_match(model, pair, KUBE_SECRETS, cursor, &match)) {
        return false;
    }
    *out = (struct kube_secret_view){
        .ref = match.ref,
        .primary = side_of(model, pair.primary, match.primary, match.standby),
        .standby = side_of(model, pair.standby, match.standby, match.primary)};
    out->severity = is_unhealthy(&out->primary) || is_unhealthy(&out->standby) ? SEV_WARN
                    : !match.is_known                                          ? SEV_UNKNOWN
                    : match.standby == NULL ? kube_severity_of_missing(model)
                                            : SEV_OK;
    return true;
}
