/*
 * kube_workloads.c - choose the workloads that a plan scales, and the secrets that it refreshes.
 *
 * Rules: a count is never guessed, and nothing is scaled down.
 * See:   docs/tasks/kubernetes.md; tests/unit/core/plan/kubernetes/test_kube_plan.c
 */
#include "farshore/base/text.h"
#include "kube_plan_impl.h"

/* Does its store fail, as one in the dead region does? */
static bool is_known_to_fail(const struct kube_ctx *ctx, const struct evt_kube_secret *secret)
{
    const char *name = secret->store != NULL ? secret->store : "";
    const struct kube_ref *store = view_kube_find(ctx->model, ctx->pair.standby, KUBE_SECRET_STORE,
                                                  secret->ref.namespace, name);
    if (store == NULL) {
        store =
            view_kube_find(ctx->model, ctx->pair.standby, KUBE_CLUSTER_SECRET_STORE, NULL, name);
    }
    return !secret->is_ready ||
           (store != NULL && !((const struct evt_kube_secret_store *)store)->is_ready);
}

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
        bool is_failing = ctx->is_move && is_known_to_fail(ctx, secret);
        bool was_read =
            secret->refreshed_at_ns > 0; /* else the pods have no Secret to start with */
        const struct kube_object object = {KUBE_EXTERNAL_SECRET, view.ref->namespace,
                                           view.ref->name, .is_optional = is_failing && was_read};
        if (is_failing) {
            kube_add_note(
                ctx, KUBE_ISSUE_SECRET_NOT_READY, side->region,
                JOIN(ctx->plan, kube_name_of(ctx, view.ref),
                     was_read ? "" : " (never read, so DNS waits for it even with a waiver)"));
        }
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
    return ctx->backup != NULL || (ctx->kube->steps & KUBE_DO_SYNC) != 0;
}

static bool is_planned(const struct kube_ctx *ctx, const struct kube_workload_view *workload)
{
    bool is_nack = workload->ref->kind == KUBE_DEPLOYMENT && ctx->config->nack != NULL &&
                   kube_matches(ctx->config->nack, workload->ref);
    return (ctx->kube->steps & KUBE_DO_SCALE) != 0 && workload->planned > 0 && !is_nack &&
           kube_is_named(ctx, workload->ref) && (workload->standby != NULL || is_redeployed(ctx));
}

static bool is_too_small(const struct kube_workload_view *workload)
{
    return workload->standby == NULL || workload->standby->replicas < workload->planned;
}

static bool is_scaled(const struct kube_ctx *ctx, const struct kube_workload_view *workload)
{
    return is_planned(ctx, workload) &&
           (is_too_small(workload) || (ctx->kube->steps & KUBE_DO_SYNC) != 0);
}

/* The target's workload, or else the one that a restore or sync will copy. */
static const struct evt_kube_workload *known_side(const struct kube_workload_view *workload)
{
    return workload->standby != NULL ? workload->standby : workload->primary;
}

const struct evt_kube_app *kube_deployer_of_workload(const struct kube_ctx *ctx,
                                                     const struct kube_workload_view *workload)
{
    const struct evt_kube_workload *known = known_side(workload);
    const struct evt_kube_app *app =
        view_kube_workload_deployer(ctx->model, ctx->pair.standby, known);
    bool is_primarys = workload->standby == NULL &&
                       app == view_kube_workload_deployer(ctx->model, ctx->pair.primary, known);
    return is_primarys ? NULL : app;
}

bool kube_may_create(const struct kube_ctx *ctx, const struct evt_kube_app *app,
                     const struct kube_workload_view *workload)
{
    return is_planned(ctx, workload) && app->is_automated &&
           (app->target_namespace == NULL ||
            text_equal(app->target_namespace, workload->ref->namespace)) &&
           kube_sync_resets(app, workload->primary);
}

/* A workload that an earlier run has scaled is still at risk, and its deployer then reports drift. */
const struct evt_kube_app *kube_undoer_of(const struct kube_ctx *ctx,
                                          const struct kube_workload_view *workload)
{
    const struct evt_kube_app *app =
        is_planned(ctx, workload) ? kube_deployer_of_workload(ctx, workload) : NULL;
    if (app == NULL) {
        return NULL;
    }
    bool may_sync = app->is_automated || (app->is_paused && kube_resumes_earlier(ctx));
    if (!may_sync || !kube_sync_resets(app, known_side(workload))) {
        return NULL;
    }
    if (kube_trusts_sync(ctx, app)) {
        return is_too_small(workload) ? app : NULL;
    }
    return is_scaled(ctx, workload) || text_equal(app->sync, "OutOfSync") ? app : NULL;
}

static bool is_keda_paused(const struct evt_kube_managed *scaler)
{
    return scaler != NULL && scaler->has_keda_pause;
}

/* A pause in the target alone is what keeps a standby idle, so it goes even if the other region's
 * autoscaler has scaled to 0 for now. A pause in both regions stays, if it allows the planned replicas. */
static bool lifts_pause(const struct kube_ctx *ctx, const struct kube_workload_view *workload,
                        const struct evt_kube_managed *scaler)
{
    const struct evt_kube_managed *other =
        view_kube_autoscaler(ctx->model, ctx->pair.primary, workload->ref);
    if (!is_keda_paused(scaler)) {
        return false;
    }
    if (is_planned(ctx, workload)) {
        return !is_keda_paused(other) || (scaler->is_pinned && scaler->most < workload->planned);
    }
    return (ctx->kube->steps & KUBE_DO_SCALE) != 0 && kube_is_named(ctx, workload->ref) &&
           workload->planned == 0 && !workload->is_planned_by_config && other != NULL &&
           !is_keda_paused(other);
}

const struct evt_kube_managed *kube_low_autoscaler_of(const struct kube_ctx *ctx,
                                                      const struct kube_workload_view *workload)
{
    const struct evt_kube_managed *scaler =
        view_kube_autoscaler(ctx->model, ctx->pair.standby, workload->ref);
    return scaler != NULL && ((is_planned(ctx, workload) && scaler->least < workload->planned) ||
                              lifts_pause(ctx, workload, scaler))
               ? scaler
               : NULL;
}

/* What may deploy the workload, if no usable cluster lists that; else NULL. */
static const char *find_unreached(struct kube_ctx *ctx, const struct kube_workload_view *workload)
{
    const struct evt_kube_workload *known = known_side(workload);
    const struct evt_kube_app *app = kube_deployer_of_workload(ctx, workload);
    const struct kube_deployer *undoer = kube_deployer_of(ctx, kube_undoer_of(ctx, workload));
    const struct kube_side *other = ctx->config->has_hub ? &ctx->kube->hub : &ctx->kube->former;
    bool is_unreached =
        app == NULL ? is_scaled(ctx, workload) && workload->standby != NULL &&
                          (known->deployer != NULL || other->is_unresponsive)
                    : undoer != NULL && (undoer->host == NULL || undoer->host->unusable != NULL);
    if (!is_unreached || known->deployer != NULL || known->application == NULL) {
        return is_unreached ? known->deployer : NULL;
    }
    return JOIN(ctx->plan, "Application/", known->application);
}

void kube_note_if_running(struct kube_ctx *ctx, const struct evt_kube_app *app, const char *region,
                          const char *object)
{
    const struct kube_deployer *deployer = kube_deployer_of(ctx, app);
    if (deployer != NULL && app->is_automated && !deployer->is_frozen && deployer->host != NULL &&
        deployer->host->unusable == NULL) {
        kube_add_note(ctx, KUBE_ISSUE_SELF_HEAL, region,
                      JOIN(ctx->plan, object, " (", name_of(&names_kube_kind, app->ref.kind), " ",
                           app->ref.name, ")"));
    }
}

/* For a workload that the target lacks, and whose deployer there is not known. */
static void note_creators(struct kube_ctx *ctx, const struct kube_workload_view *workload)
{
    const struct kube_side *target = &ctx->kube->target;
    const char *name = kube_name_of(ctx, workload->ref);
    if (view_kube_workload_deployer(ctx->model, ctx->pair.standby, workload->primary) != NULL) {
        kube_add_note(ctx, KUBE_ISSUE_OUT_OF_REACH, target->region,
                      JOIN(ctx->plan, name, " (set kubernetes.argocd.destinations to find it)"));
    }
    for (size_t i = 0; i < ctx->deployer_count; i++) {
        const struct kube_deployer *each = &ctx->deployers[i];
        if (each->serves == target && kube_may_create(ctx, each->app, workload)) {
            kube_note_if_running(ctx, each->app, target->region, name);
        }
    }
}

static void note_controllers(struct kube_ctx *ctx, const struct kube_workload_view *workload)
{
    const char *region = ctx->kube->target.region, *name = kube_name_of(ctx, workload->ref);
    const struct evt_kube_workload *known = known_side(workload);
    const struct evt_kube_app *undoer = kube_undoer_of(ctx, workload);
    const char *unreached = find_unreached(ctx, workload);
    kube_note_if_running(ctx, undoer, region, name);
    if (unreached != NULL && (known->deployer != NULL || undoer != NULL)) {
        kube_add_note(ctx, KUBE_ISSUE_OUT_OF_REACH, region,
                      JOIN(ctx->plan, name, " (", unreached, ")"));
    }
    if (workload->standby == NULL && kube_deployer_of_workload(ctx, workload) == NULL) {
        note_creators(ctx, workload);
    }
    if (known->controller != NULL) {
        kube_add_note(ctx, KUBE_ISSUE_UNKNOWN_CONTROLLER, region,
                      JOIN(ctx->plan, name, " (", known->controller, ")"));
    }
}

static void note_autoscaler(struct kube_ctx *ctx, const struct kube_workload_view *workload)
{
    const char *region = ctx->kube->target.region, *name = kube_name_of(ctx, workload->ref);
    const struct evt_kube_managed *scaler = kube_low_autoscaler_of(ctx, workload);
    struct ready_number number;
    if (scaler == NULL) {
        return;
    }
    if (kube_undoer_of(ctx, workload) == NULL) {
        kube_note_if_running(
            ctx, view_kube_deployer(ctx->model, ctx->pair.standby, scaler->deployer), region, name);
    }
    bool is_unpinned = scaler->is_pinned && lifts_pause(ctx, workload, scaler);
    int64_t most = is_unpinned ? scaler->unpinned_most : scaler->most;
    if (most < workload->planned && (most > 0 || !is_unpinned)) {
        kube_add_note(ctx, KUBE_ISSUE_AUTOSCALER, region,
                      JOIN(ctx->plan, name, " (at most ", ready_print(&number, most),
                           " once the hold has ended)"));
    }
}

static void note_workload(struct kube_ctx *ctx, const struct kube_workload_view *workload)
{
    const char *region = ctx->kube->target.region;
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
    if (is_planned(ctx, workload)) {
        note_controllers(ctx, workload);
    }
    note_autoscaler(ctx, workload);
}

static void add_hold(struct kube_ctx *ctx, const struct evt_kube_managed *scaler,
                     const struct kube_workload_view *workload)
{
    int64_t replicas = workload->planned;
    struct plan *plan = ctx->plan;
    const struct kube_side *side = &ctx->kube->target;
    const struct kube_object object = {scaler->ref.kind, scaler->ref.namespace, scaler->ref.name,
                                       .replicas = replicas,
                                       .lifts_pause = lifts_pause(ctx, workload, scaler)};
    struct kube_action *action = kube_add_action(ctx, side, DO_KUBE_HOLD, &object);
    struct ready_number now, planned, time;
    int64_t hold_ns = ctx->request->kube.autoscaler_hold_ns;
    bool ends = ctx->is_move && !ctx->request->is_without_dns;
    action->change =
        JOIN(plan, "minimum ", ready_print(&now, scaler->least), " -> ",
             ready_print(&planned, replicas), ", until ",
             ends ? ready_print_time(&time, hold_ns) : "an unfreeze", ends ? " after the run" : "");
    action->step.title = JOIN(plan, "hold the autoscaler ", action->object, " in ", side->region,
                              " at ", planned.text, " or more");
    action->step.undo = JOIN(plan, "farshore run unfreeze --to ", side->region);
    if (object.lifts_pause) {
        action->change = JOIN(plan, "KEDA's pause lifted until the users leave",
                              scaler->least < replicas ? "; " : NULL, action->change);
        action->step.title = JOIN(plan, "lift KEDA's pause, and ", action->step.title);
        action->step.undo = ctx->is_move ? "the move back restores the pause" : action->step.undo;
    }
    if (ends) {
        step_add_number(plan, &action->step, KUBE_STEP_HOLD, (uint64_t)(hold_ns / NS_PER_MS));
    }
}

static void add_workload(struct kube_ctx *ctx, const struct kube_workload_view *workload,
                         enum plan_kind kind)
{
    struct plan *plan = ctx->plan;
    const struct kube_side *side = &ctx->kube->target;
    const struct evt_kube_workload *own = workload->standby;
    const struct kube_object object = {
        workload->ref->kind, workload->ref->namespace, workload->ref->name,
        .replicas = workload->planned,
        .deployer = kind == DO_KUBE_READY ? find_unreached(ctx, workload) : NULL};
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
    } else if (kind == DO_KUBE_VERIFY) {
        action->change = JOIN(plan, "still ", planned.text, " or more at the end");
        action->step.title = JOIN(plan, "verify that ", action->object, " in ", side->region,
                                  " has kept its replicas");
        action->step.undo = "nothing to undo";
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

/* An idle workload's autoscaler may lower the replicas at any time before it is held. */
static void add_workloads(struct kube_ctx *ctx, enum plan_kind kind)
{
    struct kube_workload_view workload;
    for (size_t cursor = 0; view_kube_next_workload(ctx->model, ctx->pair, &cursor, &workload);) {
        if (is_planned(ctx, &workload) && (kind != DO_KUBE_SCALE || is_scaled(ctx, &workload) ||
                                           kube_low_autoscaler_of(ctx, &workload) != NULL)) {
            add_workload(ctx, &workload, kind);
        }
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
        const struct evt_kube_managed *scaler = kube_low_autoscaler_of(ctx, &workload);
        if (scaler != NULL) {
            add_hold(ctx, scaler, &workload);
        }
    }
    add_workloads(ctx, DO_KUBE_SCALE);
    add_workloads(ctx, DO_KUBE_READY);
}

void kube_take_verifies(struct kube_ctx *ctx)
{
    if (kube_plan_count(ctx->plan, DO_KUBE_READY) > 0) {
        add_workloads(ctx, DO_KUBE_VERIFY);
    }
}
