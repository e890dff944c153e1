/*
 * kube_summary.c - the numbers of one region's cluster. kube_findings.c says what they mean.
 */
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/core/util/wide.h"
#include "kube_impl.h"

static struct kube_api_view read_api(const struct kube_summary_ctx *ctx)
{
    const struct kube_cluster_row *row = ctx->cluster;
    struct kube_api_view out = {.state = row->api,
                                .age_ns = model_age_or_none(ctx->model, row->checked_mono_ns),
                                .response_age_ns =
                                    model_age_or_none(ctx->model, row->response_mono_ns),
                                .rtt_ns = row->rtt_ns,
                                .version = row->version,
                                .detail = row->detail};
    out.is_shared = row->detail != NULL &&
                    strncmp(row->detail, KUBE_SAME_SERVER, strlen(KUBE_SAME_SERVER)) == 0;
    out.trust = out.age_ns < 0                           ? TRUST_UNKNOWN
                : out.age_ns > kube_fresh_ns(ctx->model) ? TRUST_STALE
                                                         : TRUST_OK;
    return out;
}

static struct kube_nodes_view count_nodes(const struct kube_summary_ctx *ctx)
{
    struct kube_nodes_view out = {.list = view_kube_list(ctx->model, ctx->region, KUBE_NODE)};
    const struct evt_kube_node *nodes = ctx->cluster->stores[KUBE_NODES].rows;
    out.of = ctx->cluster->stores[KUBE_NODES].count;
    for (int64_t i = 0; i < out.of; i++) {
        out.ready += nodes[i].is_ready ? 1 : 0;
        out.unschedulable += nodes[i].is_unschedulable ? 1 : 0;
    }
    return out;
}

/* ---- workloads ---- */

static struct kube_list_view worse_list(struct kube_list_view one, struct kube_list_view other)
{
    bool is_other_worse =
        other.trust != one.trust ? other.trust > one.trust : other.state > one.state;
    struct kube_list_view out = is_other_worse ? other : one;
    out.age_ns = out.trust == TRUST_UNKNOWN ? -1 : wide_later(one.age_ns, other.age_ns);
    out.skipped = wide_add(one.skipped, other.skipped);
    return out;
}

/* Rollouts count once they have been listed: recordings and roles of earlier releases have none. */
static struct kube_list_view workload_list(const struct model *model, size_t region)
{
    struct kube_list_view rollouts = view_kube_list(model, region, KUBE_ROLLOUT);
    struct kube_list_view list = worse_list(view_kube_list(model, region, KUBE_DEPLOYMENT),
                                            view_kube_list(model, region, KUBE_STATEFULSET));
    bool has_rollouts =
        rollouts.trust != TRUST_UNKNOWN && rollouts.state != KUBE_LIST_NOT_INSTALLED;
    return has_rollouts ? worse_list(list, rollouts) : list;
}

static void compare_workloads(const struct kube_summary_ctx *ctx, struct kube_workloads_view *out)
{
    struct kube_workload_view row;
    if (workload_list(ctx->model, ctx->roles.primary).trust == TRUST_UNKNOWN ||
        workload_list(ctx->model, ctx->roles.standby).trust == TRUST_UNKNOWN) {
        out->missing_in_standby = out->other_image = out->scaled_down = out->to_start = -1;
        return;
    }
    for (size_t at = 0; view_kube_next_workload(ctx->model, ctx->roles, &at, &row);) {
        out->missing_in_standby += row.state == KUBE_WORKLOAD_MISSING ? 1 : 0;
        out->other_image += row.has_other_image ? 1 : 0;
        out->scaled_down += row.to_start > 0 ? 1 : 0;
        out->to_start = wide_add(out->to_start, row.to_start);
    }
}

/* A workload at 0 has all the replicas of its spec, but is not ready where the users need it. */
static void count_shortfalls(const struct kube_summary_ctx *ctx, struct kube_workloads_view *out)
{
    struct kube_workload_view row;
    for (size_t at = 0; view_kube_next_workload(ctx->model, ctx->roles, &at, &row);) {
        if (row.primary_lacks <= 0) {
            continue;
        }
        if (row.primary == NULL) {
            out->absent++;
        } else if (row.primary->replicas <= 0) {
            out->stopped++;
            out->ready -= row.primary->ready >= row.primary->replicas ? 1 : 0;
        } else {
            out->below_plan++;
        }
    }
}

static void count_paused(const struct kube_summary_ctx *ctx, struct kube_workloads_view *out)
{
    const struct evt_kube_managed *managed = ctx->cluster->stores[KUBE_MANAGED].rows;
    const struct evt_kube_managed *nack = view_kube_nack(ctx->model, ctx->region);
    const struct evt_kube_app *apps = ctx->cluster->stores[KUBE_APPS].rows;
    for (uint32_t i = 0; i < ctx->cluster->stores[KUBE_MANAGED].count; i++) {
        out->held += managed[i].is_paused && kube_is_autoscaler(managed[i].ref.kind) ? 1 : 0;
    }
    for (uint32_t i = 0; i < ctx->cluster->stores[KUBE_APPS].count; i++) {
        out->suspended += apps[i].is_paused && kube_is_flux(apps[i].ref.kind) ? 1 : 0;
    }
    out->is_nack_stopped = nack != NULL && nack->is_paused && nack->least == 0;
}

static struct kube_workloads_view count_workloads(const struct kube_summary_ctx *ctx)
{
    struct kube_workloads_view out = {.list = workload_list(ctx->model, ctx->region)};
    const struct evt_kube_workload *rows = ctx->cluster->stores[KUBE_WORKLOADS].rows;
    out.of = ctx->cluster->stores[KUBE_WORKLOADS].count;
    for (int64_t i = 0; i < out.of; i++) {
        out.ready += rows[i].ready >= rows[i].replicas ? 1 : 0;
        out.pods = wide_add(out.pods, wide_count(rows[i].replicas));
        out.pods_ready = wide_add(out.pods_ready, wide_count(rows[i].ready));
    }
    compare_workloads(ctx, &out);
    count_paused(ctx, &out);
    out.hides_rollouts =
        view_kube_list(ctx->model, ctx->region, KUBE_ROLLOUT).state == KUBE_LIST_FORBIDDEN;
    if (ctx->region == ctx->roles.primary) {
        count_shortfalls(ctx, &out);
    } else if (ctx->region == ctx->roles.standby) {
        out.unmatched = kube_unmatched_workloads(ctx->model).count;
    }
    return out;
}

/* ---- Argo CD, External Secrets and Istio ---- */

/* Of the Applications that both regions have. */
static enum tri is_same_revision(const struct kube_summary_ctx *ctx)
{
    struct kube_app_view row;
    bool has_same = false;
    bool has_unknown = false;
    for (size_t at = 0; view_kube_next_app(ctx->model, ctx->roles, &at, &row);) {
        if (row.ref->kind != KUBE_APPLICATION) {
            continue;
        }
        if (row.is_same_revision == TRI_NO) {
            return TRI_NO;
        }
        has_same = has_same || row.is_same_revision == TRI_YES;
        has_unknown = has_unknown || (row.primary != NULL && row.standby != NULL &&
                                      row.is_same_revision == TRI_UNKNOWN);
    }
    return has_same && !has_unknown ? TRI_YES : TRI_UNKNOWN;
}

static struct kube_argocd_view count_apps(const struct kube_summary_ctx *ctx)
{
    struct kube_argocd_view out = {.list =
                                       view_kube_list(ctx->model, ctx->region, KUBE_APPLICATION),
                                   .is_same_revision = is_same_revision(ctx)};
    if (ctx->region == ctx->roles.standby) {
        out.unmatched = kube_unmatched_apps(ctx->model).count;
    }
    const struct evt_kube_app *app = NULL;
    for (size_t at = 0; (app = view_kube_next_gitops(ctx->model, &at)) != NULL;) {
        if (app->ref.kind != KUBE_APPLICATION || kube_shown_in(ctx->model, app) != ctx->region) {
            continue;
        }
        /* The numbers are as trustworthy as the worst list that they come from. */
        struct kube_list_view list = view_kube_list(
            ctx->model, view_kube_region(ctx->model, app->ref.region), KUBE_APPLICATION);
        if (out.list.state == KUBE_LIST_NOT_INSTALLED || list.trust > out.list.trust) {
            out.list = list;
        }
        out.paused += app->is_paused ? 1 : 0;
        if (view_kube_is_selected(ctx->model, app)) {
            out.of++;
            out.synced += kube_app_is_synced(app) ? 1 : 0;
            out.healthy += kube_app_is_healthy(app) ? 1 : 0;
            out.self_healing += app->is_automated && app->self_heals ? 1 : 0;
        }
    }
    return out;
}

/* Objects of the other region that this one lacks; 0 unless it is the standby, or has taken over. */
static int64_t count_missing(const struct kube_summary_ctx *ctx, enum kube_store store)
{
    struct kube_match match;
    int64_t missing = 0;
    bool is_standby = ctx->region == ctx->roles.standby;
    bool is_compared = is_standby || (ctx->region == ctx->roles.primary &&
                                      kube_has_taken_over(ctx->model, ctx->roles));
    for (size_t at = 0;
         is_compared && kube_next_match(ctx->model, ctx->roles, store, &at, &match);) {
        missing += match.is_known && (is_standby ? match.standby : match.primary) == NULL ? 1 : 0;
    }
    return missing;
}

static struct kube_secrets_view count_secrets(const struct kube_summary_ctx *ctx)
{
    struct kube_secrets_view out = {
        .list = view_kube_list(ctx->model, ctx->region, KUBE_EXTERNAL_SECRET),
        .missing = count_missing(ctx, KUBE_SECRETS)};
    const struct kube_pair pair = {
        ctx->region, ctx->region == ctx->roles.primary ? ctx->roles.standby : ctx->roles.primary};
    struct kube_secret_view row;
    for (size_t at = 0; view_kube_next_secret(ctx->model, pair, &at, &row);) {
        if (row.primary.secret != NULL) {
            out.of++;
            out.ready += row.primary.secret->is_ready ? 1 : 0;
            out.stale += row.primary.is_stale ? 1 : 0;
            out.behind += row.primary.is_behind ? 1 : 0;
        }
    }
    const struct evt_kube_secret_store *stores = ctx->cluster->stores[KUBE_SECRET_STORES].rows;
    for (uint32_t i = 0; i < ctx->cluster->stores[KUBE_SECRET_STORES].count; i++) {
        out.stores_not_ready += stores[i].is_ready ? 0 : 1;
    }
    return out;
}

/* Istio's list, unless only the Gateway API is installed. */
static struct kube_list_view gateway_list(const struct model *model, size_t region)
{
    struct kube_list_view istio = view_kube_list(model, region, KUBE_GATEWAY);
    struct kube_list_view api = view_kube_list(model, region, KUBE_API_GATEWAY);
    return istio.state == KUBE_LIST_NOT_INSTALLED && api.state == KUBE_LIST_OK ? api : istio;
}

static int64_t oldest_list_age(const struct kube_view *view)
{
    const struct kube_list_view *const lists[] = {&view->nodes.list,   &view->workloads.list,
                                                  &view->velero.list,  &view->argocd.list,
                                                  &view->secrets.list, &view->gateways.list};
    int64_t age_ns = -1;
    for (size_t i = 0; i < ARRAY_COUNT(lists); i++) {
        age_ns = wide_later(age_ns, lists[i]->age_ns);
    }
    return age_ns;
}

bool view_kube(const struct model *model, size_t region, struct kube_view *out)
{
    const struct kube_cluster_row *cluster = kube_cluster_of(model, region);
    if (cluster == NULL) {
        return false;
    }
    const struct kube_summary_ctx ctx = {model, cluster, region, view_kube_roles(model)};
    *out = (struct kube_view){.region = model->regions[region].name,
                              .context = cluster->context,
                              .role = region == ctx.roles.primary   ? ROLE_PRIMARY
                                      : region == ctx.roles.standby ? ROLE_STANDBY
                                                                    : model->regions[region].role,
                              .api = read_api(&ctx),
                              .nodes = count_nodes(&ctx),
                              .workloads = count_workloads(&ctx),
                              .velero = kube_read_velero(&ctx),
                              .argocd = count_apps(&ctx),
                              .secrets = count_secrets(&ctx),
                              .gateways = {.list = gateway_list(model, region),
                                           .of = cluster->stores[KUBE_GATEWAYS].count,
                                           .missing = count_missing(&ctx, KUBE_GATEWAYS)}};
    out->age_ns = oldest_list_age(out);
    out->trust = out->nodes.list.trust > out->workloads.list.trust ? out->nodes.list.trust
                                                                   : out->workloads.list.trust;
    kube_evaluate(model, out);
    return true;
}
