/*
 * kube_deployers.c - which objects of Argo CD and Flux take part in a plan.
 *
 * Rules: every Application that deploys to a side takes part. A Flux object does only if it would undo a step,
 *        because suspending the others would stop the cluster's whole GitOps. An owner shares the part of
 *        what it owns, because it would switch that on again.
 * See:   docs/tasks/kubernetes.md; tests/unit/core/views/test_kube_controllers.c
 */
#include "farshore/base/text.h"
#include "kube_plan_impl.h"

struct kube_deployer *kube_deployer_of(const struct kube_ctx *ctx, const struct evt_kube_app *app)
{
    for (size_t i = 0; app != NULL && i < ctx->deployer_count; i++) {
        if (ctx->deployers[i].app == app) {
            return &ctx->deployers[i];
        }
    }
    return NULL;
}

static const struct kube_side *side_named(const struct kube_ctx *ctx, const char *region)
{
    const struct kube_plan *kube = ctx->kube;
    return text_equal(region, kube->target.region)   ? &kube->target
           : text_equal(region, kube->former.region) ? &kube->former
           : text_equal(region, kube->hub.region)    ? &kube->hub
                                                     : NULL;
}

static size_t region_of(const struct kube_ctx *ctx, const struct kube_side *side)
{
    return side == &ctx->kube->target ? ctx->pair.standby : ctx->pair.primary;
}

const struct evt_kube_managed *kube_nack_of(const struct kube_ctx *ctx,
                                            const struct kube_side *side)
{
    size_t region = region_of(ctx, side);
    const struct evt_kube_managed *nack = view_kube_nack(ctx->model, region);
    for (enum kube_kind kind = 0; kind < KUBE_KINDS && nack != NULL; kind++) {
        size_t cursor = 0;
        if (kube_is_nack_object(kind) &&
            view_kube_next(ctx->model, region, kind, &cursor) != NULL) {
            return nack;
        }
    }
    return nack != NULL && nack->is_paused ? nack : NULL;
}

struct kube_deployer *kube_deployer_of_nack(const struct kube_ctx *ctx,
                                            const struct kube_side *side)
{
    const struct evt_kube_managed *nack = kube_nack_of(ctx, side);
    return nack != NULL ? kube_deployer_of(ctx, view_kube_deployer(ctx->model, region_of(ctx, side),
                                                                   nack->deployer))
                        : NULL;
}

/* A failover still renames streams after the flip, and a move across domains deletes the old region's. */
bool kube_restarts_nack(const struct kube_ctx *ctx, const struct kube_side *side)
{
    return ctx->is_move && !verb_has(ctx->plan->verb, VERB_NEEDS_DEATH) &&
           (side == &ctx->kube->target ||
            strategy_shares_names(ctx->plan->strategy, ctx->plan->from, ctx->plan->to)) &&
           view_kube_is_configured_primary(ctx->model, ctx->pair.standby);
}

static void involve(struct kube_deployer *deployer, const struct kube_side *side, bool is_held,
                    const struct kube_side *target)
{
    for (int depth = 0; deployer != NULL && depth < NESTING_MOST; depth++) {
        deployer->serves = deployer->serves == target ? target : side;
        deployer->is_held = deployer->is_held || is_held;
        deployer = deployer->owner;
    }
}

/* Nothing marks a workload that the target lacks, so any of its Applications may be the one. */
static void hold_creators(struct kube_ctx *ctx, const struct kube_workload_view *workload)
{
    const struct kube_side *target = &ctx->kube->target;
    for (size_t i = 0; i < ctx->deployer_count; i++) {
        struct kube_deployer *each = &ctx->deployers[i];
        if (each->serves == target && kube_may_create(ctx, each->app, workload)) {
            involve(each, target, true, target);
        }
    }
}

static void involve_workloads(struct kube_ctx *ctx)
{
    const struct kube_side *target = &ctx->kube->target;
    struct kube_workload_view workload;
    for (size_t cursor = 0; view_kube_next_workload(ctx->model, ctx->pair, &cursor, &workload);) {
        const struct evt_kube_app *app = kube_deployer_of_workload(ctx, &workload);
        const struct evt_kube_managed *scaler = kube_low_autoscaler_of(ctx, &workload);
        bool is_undone = kube_undoer_of(ctx, &workload) != NULL;
        if (app != NULL && (is_undone || !ctx->is_move || !kube_is_flux(app->ref.kind))) {
            involve(kube_deployer_of(ctx, app), target, is_undone, target);
        } else if (app == NULL && workload.standby == NULL) {
            hold_creators(ctx, &workload);
        }
        if (scaler != NULL) {
            app = view_kube_deployer(ctx->model, ctx->pair.standby, scaler->deployer);
            involve(kube_deployer_of(ctx, app), target, true, target);
        }
    }
}

static void involve_nack(struct kube_ctx *ctx, const struct kube_side *side)
{
    involve(kube_deployer_of_nack(ctx, side), side, ctx->is_move && !kube_restarts_nack(ctx, side),
            &ctx->kube->target);
}

/* An object whose destination is unknown serves the target if the operator names it. */
static const struct kube_side *side_served(const struct kube_ctx *ctx, size_t region,
                                           bool is_by_name)
{
    if (region == KUBE_NO_REGION) {
        return is_by_name ? &ctx->kube->target : NULL;
    }
    if (region == ctx->pair.standby) {
        return &ctx->kube->target;
    }
    return region == ctx->pair.primary ? &ctx->kube->former : NULL;
}

static void involve_by_destination(struct kube_ctx *ctx, struct kube_deployer *deployer)
{
    const struct evt_kube_app *app = deployer->app;
    bool is_by_name =
        !ctx->is_move && ctx->request->stream_count > 0 && kube_is_named(ctx, &app->ref);
    const struct kube_side *side =
        side_served(ctx, view_kube_destination(ctx->model, app), is_by_name);
    bool takes_part = app->ref.kind == KUBE_APPLICATION ||
                      (kube_is_flux(app->ref.kind) && (app->is_paused || is_by_name));
    if (side != NULL && takes_part && view_kube_is_selected(ctx->model, app)) {
        involve(deployer, side, false, &ctx->kube->target);
    }
}

void kube_find_deployers(struct kube_ctx *ctx)
{
    size_t count = 0;
    for (size_t cursor = 0; view_kube_next_gitops(ctx->model, &cursor) != NULL;) {
        count++;
    }
    ctx->deployers = alloc_zeroed(ctx->plan->alloc, count + 1, sizeof(*ctx->deployers));
    if (ctx->deployers == NULL) {
        ctx->plan->has_failed = true;
        return;
    }
    for (size_t cursor = 0; ctx->deployer_count < count;) {
        const struct evt_kube_app *app = view_kube_next_gitops(ctx->model, &cursor);
        ctx->deployers[ctx->deployer_count++] = (struct kube_deployer){
            .app = app, .host = side_named(ctx, view_kube_host(ctx->model, app))};
    }
    for (struct kube_deployer *each = ctx->deployers; each < ctx->deployers + count; each++) {
        const struct evt_kube_app *owner = view_kube_owner(ctx->model, each->app);
        each->owner = owner != each->app ? kube_deployer_of(ctx, owner) : NULL;
    }
    for (struct kube_deployer *each = ctx->deployers; each < ctx->deployers + count; each++) {
        for (const struct kube_deployer *up = each->owner; up != NULL && each->wave < NESTING_MOST;
             up = up->owner) {
            each->wave++;
        }
        involve_by_destination(ctx, each);
    }
    involve_workloads(ctx);
    involve_nack(ctx, &ctx->kube->target);
    involve_nack(ctx, &ctx->kube->former);
}

void kube_forget_deployers(struct kube_ctx *ctx)
{
    alloc_release(ctx->plan->alloc, ctx->deployers,
                  (ctx->deployer_count + 1) * sizeof(*ctx->deployers));
}
