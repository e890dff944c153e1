/*
 * kube_workloads.c - choose the workloads that a plan scales, and the secrets that it refreshes.
 *
 * Rules: a count is never guessed, and nothing is scaled down.
 * See:   docs/KUBERNETES-ACTIONS.md; tests/unit/core/kube_plan/test_kube_plan.c
 */
#include "farshore/base/text.h"
#include "kube_plan_impl.h"

void kube_take_secrets(struct kube_ctx *ctx)
{
    const struct kube_side *side = &ctx->kube->target;
    struct kube_secret_view view;
    size_t cursor = 0;
    if (!kube_has_list(ctx, KUBE_EXTERNAL_SECRET)) {
        return;
    }
    while (view_kube_next_secret(ctx->model, ctx->pair, &cursor, &view)) {
        const struct evt_kube_secret *secret = view.standby.secret;
        if (secret == NULL || !kube_is_named(ctx, view.ref)) {
            continue;
        }
        const struct kube_object object = {"external-secrets.io/v1", "externalsecrets",
                                           view.ref->namespace, .name = view.ref->name};
        struct kube_action *action = kube_add_action(ctx, side, DO_KUBE_REFRESH, &object);
        action->change = secret->is_ready ? "read from its store again"
                                          : "read from its store again (not Ready now)";
        action->step.title =
            JOIN(ctx->plan, "refresh the ExternalSecret ", action->object, " in ", side->region);
        action->step.undo = "nothing to undo: the Secret gets the store's present values";
        ctx->kube->is_unfinished =
            ctx->kube->is_unfinished || !secret->is_ready || view.standby.is_stale;
    }
}

/* Will a step before the scale create workloads, or reset their replicas? */
static bool is_redeployed(const struct kube_ctx *ctx)
{
    return ctx->kube->backup != NULL || (ctx->kube->steps & KUBE_DO_SYNC) != 0;
}

static bool is_planned(const struct kube_ctx *ctx, const struct kube_workload_view *workload)
{
    return (ctx->kube->steps & KUBE_DO_SCALE) != 0 && workload->planned > 0 &&
           kube_is_named(ctx, workload->ref) && (workload->standby != NULL || is_redeployed(ctx));
}

static bool is_scaled(const struct kube_ctx *ctx, const struct kube_workload_view *workload)
{
    return is_planned(ctx, workload) &&
           (workload->standby == NULL || workload->standby->replicas < workload->planned ||
            (ctx->kube->steps & KUBE_DO_SYNC) != 0);
}

const struct evt_kube_app *kube_undoer_of(const struct kube_ctx *ctx,
                                          const struct kube_workload_view *workload)
{
    if (!is_scaled(ctx, workload)) {
        return NULL;
    }
    const struct evt_kube_workload *known =
        workload->standby != NULL ? workload->standby : workload->primary;
    if (workload->undone_by != NULL || known == NULL || known->application == NULL) {
        return workload->undone_by;
    }
    const struct evt_kube_app *app = (const struct evt_kube_app *)view_kube_find(
        ctx->model, ctx->pair.standby, KUBE_APPLICATION, ctx->config->argocd_namespace,
        known->application);
    return app != NULL && app->is_automated && app->self_heals && !app->ignores_replicas ? app
                                                                                         : NULL;
}

static bool is_frozen(const struct kube_ctx *ctx, const struct evt_kube_app *app)
{
    const struct kube_plan *kube = ctx->kube;
    for (uint32_t i = 0; i < kube->action_count && kube->actions[i].step.kind == DO_KUBE_FREEZE;
         i++) {
        if (kube->actions[i].step.region == kube->target.region &&
            kube_matches(kube->actions[i].object, &app->ref)) {
            return true;
        }
    }
    return false;
}

static void note_workload(struct kube_ctx *ctx, const struct kube_workload_view *workload)
{
    const char *region = ctx->kube->target.region;
    const struct evt_kube_app *app = kube_undoer_of(ctx, workload);
    if (workload->planned < 0 && workload->state == KUBE_WORKLOAD_UNKNOWN) {
        kube_add_note(ctx, KUBE_ISSUE_NO_COUNT, region, kube_name_of(ctx, workload->ref));
    }
    if (workload->planned > 0 && workload->standby == NULL && !is_redeployed(ctx)) {
        kube_add_note(ctx, KUBE_ISSUE_MISSING, region, kube_name_of(ctx, workload->ref));
    }
    if (workload->planned > 0 && workload->has_other_image && workload->standby != NULL &&
        workload->primary != NULL && workload->standby->images != NULL &&
        workload->primary->images != NULL) {
        kube_add_note(ctx, KUBE_ISSUE_OTHER_IMAGE, region,
                      JOIN(ctx->plan, kube_name_of(ctx, workload->ref), " (",
                           workload->standby->images, " instead of ", workload->primary->images,
                           ")"));
    }
    if (app != NULL && !is_frozen(ctx, app)) {
        kube_add_note(ctx, KUBE_ISSUE_SELF_HEAL, region,
                      JOIN(ctx->plan, kube_name_of(ctx, workload->ref), " (Application ",
                           app->ref.name, ")"));
    }
}

static void add_workload(struct kube_ctx *ctx, const struct kube_workload_view *workload,
                         enum plan_kind kind)
{
    struct plan *plan = ctx->plan;
    const struct kube_side *side = &ctx->kube->target;
    const struct evt_kube_workload *own = workload->standby;
    const struct kube_object object = {
        "apps/v1", workload->ref->kind == KUBE_STATEFULSET ? "statefulsets" : "deployments",
        workload->ref->namespace, workload->ref->name, .replicas = workload->planned};
    struct kube_action *action = kube_add_action(ctx, side, kind, &object);
    struct ready_number now, planned;
    (void)ready_print(&planned, workload->planned);
    action->is_new = own == NULL;
    if (kind == DO_KUBE_SCALE) {
        action->change =
            JOIN(plan, own != NULL ? ready_print(&now, own->replicas) : "missing", " -> ",
                 planned.text, " replicas", workload->is_planned_by_config ? " (configured)" : "");
        action->step.title = JOIN(plan, "scale ", action->object, " in ", side->region, " to ",
                                  planned.text, workload->planned == 1 ? " replica" : " replicas");
        action->step.undo =
            own != NULL ? JOIN(plan, "scale it back to ", now.text) : "scale it to 0";
    } else {
        action->change = JOIN(plan, ready_print(&now, own != NULL ? own->ready : 0), " of ",
                              planned.text, " pods are Ready now");
        action->step.title =
            JOIN(plan, "wait until ", action->object, " in ", side->region, " has ", planned.text,
                 workload->planned == 1 ? " pod" : " pods", " Ready");
        action->step.undo = "nothing to undo";
        ctx->kube->is_unfinished =
            ctx->kube->is_unfinished || own == NULL || own->ready < workload->planned;
    }
}

void kube_take_workloads(struct kube_ctx *ctx)
{
    struct kube_workload_view workload;
    bool has_deployments = kube_has_list(ctx, KUBE_DEPLOYMENT);
    if ((!kube_has_list(ctx, KUBE_STATEFULSET) && !has_deployments) ||
        ctx->config->namespaces == NULL) {
        return;
    }
    if (ctx->pair.primary == KUBE_NO_REGION ||
        view_kube_list(ctx->model, ctx->pair.primary, KUBE_DEPLOYMENT).age_ns < 0) {
        kube_add_note(ctx, KUBE_ISSUE_NO_BASELINE, ctx->kube->target.region, "");
    }
    for (size_t cursor = 0; view_kube_next_workload(ctx->model, ctx->pair, &cursor, &workload);) {
        if (kube_is_named(ctx, workload.ref)) {
            note_workload(ctx, &workload);
        }
        if (is_scaled(ctx, &workload)) {
            add_workload(ctx, &workload, DO_KUBE_SCALE);
        }
    }
    for (size_t cursor = 0; view_kube_next_workload(ctx->model, ctx->pair, &cursor, &workload);) {
        if (is_planned(ctx, &workload)) {
            add_workload(ctx, &workload, DO_KUBE_READY);
        }
    }
}
