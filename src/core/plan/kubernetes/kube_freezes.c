/*
 * kube_freezes.c - choose the controllers that a plan pauses and resumes, and the Applications that it syncs.
 *
 * Rules: a move resumes what it paused itself. A failback also resumes NACK, and what farshore paused earlier
 *        if a sync would change nothing. What would undo a step stays
 *        paused, and so do the owners of everything that stays paused.
 * See:   docs/tasks/kubernetes.md; tests/unit/core/views/test_kube_controllers.c
 */
#include <string.h>

#include "farshore/base/text.h"
#include "kube_plan_impl.h"

static struct kube_deployer *end_of(const struct kube_ctx *ctx)
{
    return ctx->deployers + ctx->deployer_count;
}

/* What a pause does to each kind. */
struct wording {
    const char *noun, *paused, *resumed;
};

static const struct wording *wording_of(enum kube_kind kind)
{
    static const struct wording application = {"the automated sync of ", "automated sync off",
                                               "automated sync as before"};
    static const struct wording set = {"the control of sync policies by ",
                                       "leaves sync policies alone", "as before"};
    static const struct wording flux = {"the reconciliation of ", "suspended", "reconciled again"};
    static const struct wording nack = {"NACK, the Deployment ", "NACK stopped", "NACK started"};
    static const struct wording scaler = {"the autoscaler ", "", "its own limits again"};
    return kind == KUBE_APPLICATION       ? &application
           : kind == KUBE_APPLICATION_SET ? &set
           : kube_is_flux(kind)           ? &flux
           : kube_is_autoscaler(kind)     ? &scaler
                                          : &nack;
}

/* Only the target's steps must succeed. */
static struct kube_action *add_pause(struct kube_ctx *ctx, enum plan_kind kind,
                                     const struct kube_ref *ref, const struct kube_deployer *part)
{
    const struct wording *wording = wording_of(ref->kind);
    bool is_freeze = kind == DO_KUBE_FREEZE;
    const struct kube_object object = {ref->kind,
                                       ref->namespace,
                                       ref->name,
                                       .wave = is_freeze ? part->wave : 0,
                                       .serves =
                                           part->serves != part->host ? part->serves->region : NULL,
                                       .is_optional = part->serves != &ctx->kube->target};
    struct kube_action *action = kube_add_action(ctx, part->host, kind, &object);
    action->change = is_freeze ? wording->paused : wording->resumed;
    action->step.title = JOIN(ctx->plan, is_freeze ? "pause " : "resume ", wording->noun,
                              action->object, " in ", part->host->region);
    action->step.undo = JOIN(ctx->plan, "farshore run ", is_freeze ? "unfreeze" : "freeze",
                             " --to ", part->serves->region);
    return action;
}

/* Is it of a side that the verb acts on, and may the verb change it? */
static bool is_in_scope(const struct kube_ctx *ctx, const struct kube_deployer *deployer)
{
    return deployer->host != NULL && view_kube_is_selected(ctx->model, deployer->app) &&
           kube_is_configured(ctx, &deployer->app->ref) &&
           (deployer->serves == &ctx->kube->target || (deployer->serves != NULL && ctx->is_move));
}

static void note_if_syncing(struct kube_ctx *ctx, const struct kube_deployer *deployer)
{
    const struct evt_kube_app *app = deployer->app;
    if (deployer->host->unusable == NULL &&
        (text_equal(app->operation, "Running") || text_equal(app->operation, "Terminating"))) {
        kube_add_note(ctx, KUBE_ISSUE_SYNCING, ctx->kube->target.region,
                      kube_name_of(ctx, &app->ref));
    }
}

/* ---- pausing ---- */

/* An ApplicationSet is paused only for the sake of an Application. */
static void choose_freezes(struct kube_ctx *ctx)
{
    for (struct kube_deployer *each = ctx->deployers; each < end_of(ctx); each++) {
        if (each->app->ref.kind == KUBE_APPLICATION_SET || !each->app->is_automated ||
            !is_in_scope(ctx, each) || !kube_is_named(ctx, &each->app->ref)) {
            continue;
        }
        each->is_frozen = true;
        if (each->owner != NULL && each->owner->app->ref.kind == KUBE_APPLICATION_SET) {
            each->owner->is_frozen = each->owner->app->is_automated;
        }
    }
}

/* Would its owner put the policy back? One that is manual, or that the plan pauses too, would not. */
static bool is_overruled(const struct kube_ctx *ctx, const struct kube_deployer *deployer)
{
    if (deployer->owner == NULL) {
        return deployer->app->owner != NULL &&
               view_kube_owner(ctx->model, deployer->app) != deployer->app;
    }
    return deployer->owner->app->is_automated && !deployer->owner->is_frozen;
}

static void take_freeze(struct kube_ctx *ctx, const struct kube_deployer *deployer)
{
    const struct kube_action *action =
        add_pause(ctx, DO_KUBE_FREEZE, &deployer->app->ref, deployer);
    if (deployer->host->unusable == NULL && is_overruled(ctx, deployer)) {
        kube_add_note(ctx, KUBE_ISSUE_OWNED, deployer->serves->region,
                      JOIN(ctx->plan, action->object, " (", deployer->app->owner, ")"));
    }
    if (deployer->serves == &ctx->kube->target && (ctx->kube->steps & KUBE_DO_SYNC) == 0) {
        note_if_syncing(ctx, deployer);
    }
}

/* NACK's Deployment in a side's cluster, if the verb acts on it; else NULL. */
static const struct evt_kube_managed *find_nack(const struct kube_ctx *ctx,
                                                const struct kube_side *side)
{
    const struct evt_kube_managed *nack = kube_nack_of(ctx, side);
    return nack != NULL && (ctx->is_move || side == &ctx->kube->target) &&
                   kube_is_named(ctx, &nack->ref)
               ? nack
               : NULL;
}

static void take_nack_freeze(struct kube_ctx *ctx, const struct kube_side *side, int64_t wave)
{
    const struct evt_kube_managed *nack = find_nack(ctx, side);
    if (nack != NULL && nack->least > 0) {
        const struct kube_deployer part = {.host = side, .serves = side, .wave = wave};
        (void)add_pause(ctx, DO_KUBE_FREEZE, &nack->ref, &part);
    }
    const struct kube_deployer *deployer = kube_deployer_of_nack(ctx, side);
    if (nack != NULL && deployer != NULL && side->unusable == NULL) {
        kube_note_if_running(ctx, deployer->app, side->region, kube_name_of(ctx, &nack->ref));
    }
}

void kube_take_freezes(struct kube_ctx *ctx)
{
    const struct kube_side *const sides[] = {&ctx->kube->target, &ctx->kube->former};
    int64_t waves = 0;
    (void)kube_has_list(ctx, KUBE_APPLICATION);
    choose_freezes(ctx);
    for (int64_t wave = 0; wave <= NESTING_MOST; wave++) {
        for (size_t side = 0; side < 2; side++) {
            for (struct kube_deployer *each = ctx->deployers; each < end_of(ctx); each++) {
                if (each->is_frozen && each->wave == wave && each->serves == sides[side]) {
                    take_freeze(ctx, each);
                    waves = wave + 1;
                }
            }
        }
    }
    take_nack_freeze(ctx, sides[0], waves);
    take_nack_freeze(ctx, sides[1], waves);
}

bool kube_plan_stops_nack(const struct plan *plan, const char *region)
{
    for (uint32_t i = 0; plan->kube != NULL && i < plan->kube->action_count; i++) {
        const struct kube_action *action = &plan->kube->actions[i];
        struct kube_step step;
        if (action->step.kind == DO_KUBE_FREEZE && !action->is_left_out &&
            text_equal(action->step.region, region) && kube_step_read(&action->step, &step) &&
            kube_step_is_of(&step, KUBE_NACK_DEPLOYMENT)) {
            return true;
        }
    }
    return false;
}

/* ---- syncing ---- */

/* A sync applies what Git has: NACK's replicas, and the sync policy of an owned Application. */
static void mark_undoers_of_pauses(struct kube_ctx *ctx)
{
    const struct kube_side *target = &ctx->kube->target;
    struct kube_deployer *of_nack = kube_deployer_of_nack(ctx, target);
    if (of_nack != NULL) {
        of_nack->undoes_pause =
            kube_nack_of(ctx, target)->is_paused || kube_plan_stops_nack(ctx->plan, target->region);
    }
    for (struct kube_deployer *each = ctx->deployers; each < end_of(ctx); each++) {
        if (each->owner != NULL && (each->is_frozen || each->app->is_paused)) {
            each->owner->undoes_pause = true;
        }
    }
}

void kube_take_syncs(struct kube_ctx *ctx)
{
    const struct kube_side *target = &ctx->kube->target;
    mark_undoers_of_pauses(ctx);
    if ((ctx->kube->steps & KUBE_DO_FREEZE) == 0) {
        (void)kube_has_list(ctx, KUBE_APPLICATION);
    }
    for (struct kube_deployer *each = ctx->deployers; each < end_of(ctx); each++) {
        const struct evt_kube_app *app = each->app;
        size_t region = view_kube_destination(ctx->model, app);
        bool is_elsewhere =
            region != ctx->pair.standby && (region != KUBE_NO_REGION || app->destination == NULL);
        if (app->ref.kind != KUBE_APPLICATION || each->serves != target || is_elsewhere ||
            !is_in_scope(ctx, each) || !kube_is_named(ctx, &app->ref) ||
            (each->undoes_pause && ctx->request->stream_count == 0)) {
            continue;
        }
        const struct kube_object object = {app->ref.kind, app->ref.namespace,
                                           .name = app->ref.name};
        struct kube_action *action = kube_add_action(ctx, each->host, DO_KUBE_SYNC, &object);
        action->change = "sync, without pruning";
        action->step.title = JOIN(ctx->plan, "sync ", action->object, " in ", each->host->region,
                                  " to its target revision");
        action->step.undo = "roll the Application back in Argo CD";
        note_if_syncing(ctx, each);
    }
}

/* ---- resuming ---- */

/* Does it deploy a workload of the target that has pods, and whose replicas its sync resets? So does
 * the sync of a ScaledObject whose pause was lifted, if Git has that pause. */
static bool may_shrink(const struct kube_ctx *ctx, const struct evt_kube_app *app)
{
    struct kube_workload_view workload;
    for (size_t cursor = 0; view_kube_next_workload(ctx->model, ctx->pair, &cursor, &workload);) {
        const struct evt_kube_workload *own = workload.standby;
        const struct evt_kube_managed *scaler =
            view_kube_autoscaler(ctx->model, ctx->pair.standby, workload.ref);
        if (scaler != NULL && scaler->has_saved_pause &&
            view_kube_deployer(ctx->model, ctx->pair.standby, scaler->deployer) == app) {
            return true;
        }
        if (own != NULL && own->replicas > 0 && kube_sync_resets(app, own) &&
            (own->application != NULL || own->deployer != NULL
                 ? kube_deployer_of_workload(ctx, &workload) == app
                 : text_equal(own->ref.namespace, app->target_namespace))) {
            return true;
        }
    }
    return false;
}

static void note_if_shrinking(struct kube_ctx *ctx, const struct kube_action *action,
                              const struct evt_kube_app *app)
{
    const char *region = ctx->kube->target.region;
    const struct kube_probe *probe = kube_find_probe(ctx->facts, action->step.id);
    /* Synced may only mean that it has not compared again, which suspended Flux never does. */
    bool may_differ = !text_equal(app->sync, "Synced") || kube_is_flux(app->ref.kind) ||
                      (probe != NULL && probe->was_paused_by_move);
    if (may_differ && !app->is_automated && may_shrink(ctx, app)) {
        kube_add_note(ctx, KUBE_ISSUE_SHRINKS, region, action->object);
    }
}

bool kube_resumes_earlier(const struct kube_ctx *ctx)
{
    return ctx->is_move && verb_has(ctx->plan->verb, VERB_RETURNS_HOME);
}

bool kube_trusts_sync(const struct kube_ctx *ctx, const struct evt_kube_app *app)
{
    return kube_resumes_earlier(ctx) && app->ref.kind == KUBE_APPLICATION &&
           text_equal(app->sync, "Synced");
}

/* Suspended Flux compares nothing, so only its workloads show what it would do. */
static bool would_change_nothing(const struct kube_ctx *ctx, const struct kube_deployer *deployer)
{
    const struct evt_kube_app *app = deployer->app;
    if (kube_is_flux(app->ref.kind)) {
        return deployer->serves == &ctx->kube->target && !may_shrink(ctx, app);
    }
    return app->ref.kind == KUBE_APPLICATION_SET || text_equal(app->sync, "Synced");
}

static bool is_resumed_here(const struct kube_ctx *ctx, const struct kube_deployer *deployer)
{
    if (ctx->is_move) {
        bool is_left_over = kube_resumes_earlier(ctx) && deployer->app->is_paused &&
                            is_in_scope(ctx, deployer) && would_change_nothing(ctx, deployer);
        return (deployer->is_frozen || is_left_over) && deployer->host->unusable == NULL;
    }
    bool is_set = deployer->app->ref.kind == KUBE_APPLICATION_SET;
    return deployer->app->is_paused && is_in_scope(ctx, deployer) &&
           (is_set || kube_is_named(ctx, &deployer->app->ref));
}

static void hold_owners_of_paused(struct kube_ctx *ctx)
{
    for (struct kube_deployer *each = ctx->deployers; each < end_of(ctx); each++) {
        bool stays =
            each->app->is_paused && !each->app->is_automated && !is_resumed_here(ctx, each);
        struct kube_deployer *owner = stays ? each->owner : NULL;
        for (int depth = 0; owner != NULL && depth < NESTING_MOST; depth++, owner = owner->owner) {
            owner->is_held = true;
        }
    }
}

static void take_nack_unfreeze(struct kube_ctx *ctx, const struct kube_side *side)
{
    const struct evt_kube_managed *nack = find_nack(ctx, side);
    bool is_resumed =
        nack != NULL && (ctx->is_move ? kube_restarts_nack(ctx, side) && side->unusable == NULL &&
                                            (nack->is_paused || nack->least > 0)
                                      : nack->is_paused);
    if (is_resumed) {
        const struct kube_deployer part = {.host = side, .serves = side};
        (void)add_pause(ctx, DO_KUBE_UNFREEZE, &nack->ref, &part);
    }
}

static struct kube_action *add_keda_pause(struct kube_ctx *ctx, const struct kube_side *side,
                                          const struct kube_ref *ref)
{
    const struct kube_object object = {ref->kind, ref->namespace, ref->name,
                                       .is_optional = ctx->is_move, .restores_pause = true};
    struct kube_action *action = kube_add_action(ctx, side, DO_KUBE_UNFREEZE, &object);
    action->change = "paused as before, which may scale its workload down";
    action->step.title =
        JOIN(ctx->plan, "restore KEDA's pause of ", action->object, " in ", side->region);
    action->step.undo = JOIN(ctx->plan, "farshore run scale --to ", side->region);
    return action;
}

void kube_take_keda_pauses(struct kube_ctx *ctx)
{
    const struct kube_ref *ref = NULL;
    uint64_t wait_s = plan_address_ttl_s(ctx->plan);
    struct ready_number time;
    size_t at = 0;
    if (!ctx->is_move || ctx->request->is_without_dns || !ctx->kube->former.has_cluster) {
        return;
    }
    while ((ref = view_kube_next(ctx->model, ctx->pair.primary, KUBE_SCALED_OBJECT, &at)) != NULL) {
        if (((const struct evt_kube_managed *)ref)->has_saved_pause && kube_is_named(ctx, ref)) {
            struct kube_action *action = add_keda_pause(ctx, &ctx->kube->former, ref);
            step_add_number(ctx->plan, &action->step, PLAN_WAIT_S, wait_s);
            action->change =
                JOIN(ctx->plan, action->change, ", ",
                     ready_print_time(&time, (int64_t)wait_s * NS_PER_S), " after the flip");
        }
    }
}

/* KEDA's pause stays lifted in the region that has the streams. */
static void take_autoscaler_unfreezes(struct kube_ctx *ctx, enum kube_kind kind)
{
    const struct kube_side *target = &ctx->kube->target;
    const struct kube_deployer part = {.host = target, .serves = target};
    bool is_active = view_kube_roles(ctx->model).primary == ctx->pair.standby;
    const struct kube_ref *ref = NULL;
    for (size_t at = 0; (ref = view_kube_next(ctx->model, ctx->pair.standby, kind, &at)) != NULL;) {
        const struct evt_kube_managed *scaler = (const struct evt_kube_managed *)ref;
        if (!kube_is_named(ctx, ref)) {
            continue;
        }
        if (scaler->has_saved_pause && !is_active) {
            kube_add_note(ctx, KUBE_ISSUE_KEDA_PAUSE, target->region,
                          add_keda_pause(ctx, target, ref)->object);
        } else if (scaler->is_paused) {
            (void)add_pause(ctx, DO_KUBE_UNFREEZE, ref, &part);
        }
    }
}

static void take_unfreezes_of(struct kube_ctx *ctx, const struct kube_side *side)
{
    struct kube_plan *kube = ctx->kube;
    for (struct kube_deployer *each = ctx->deployers; each < end_of(ctx); each++) {
        const struct evt_kube_app *app = each->app;
        if (each->serves != side) {
            continue;
        }
        if (is_resumed_here(ctx, each) && !each->is_held) {
            struct kube_action *action = add_pause(ctx, DO_KUBE_UNFREEZE, &app->ref, each);
            step_add_flag(ctx->plan, &action->step, KUBE_STEP_IF_SYNCED,
                          side == &kube->target && (kube->steps & KUBE_DO_SYNC) != 0 &&
                              kube_trusts_sync(ctx, app));
            if (!ctx->is_move) {
                note_if_shrinking(ctx, action, app);
            }
        } else if (ctx->is_move && side == &kube->target && app->is_paused && !app->is_automated &&
                   app->ref.kind != KUBE_APPLICATION_SET) {
            const char *name = kube_name_of(ctx, &app->ref);
            kube->paused = kube->paused != NULL ? JOIN(ctx->plan, kube->paused, ", ", name) : name;
        }
    }
    take_nack_unfreeze(ctx, side);
}

void kube_take_unfreezes(struct kube_ctx *ctx)
{
    hold_owners_of_paused(ctx);
    take_unfreezes_of(ctx, &ctx->kube->target);
    if (ctx->is_move) {
        take_unfreezes_of(ctx, &ctx->kube->former);
        return;
    }
    (void)kube_has_list(ctx, KUBE_APPLICATION);
    take_autoscaler_unfreezes(ctx, KUBE_HPA);
    take_autoscaler_unfreezes(ctx, KUBE_SCALED_OBJECT);
}

/* ---- what stays paused ---- */

static bool is_resumed(const struct plan_step *steps, size_t count, const struct plan_step *freeze)
{
    for (size_t i = count; i-- > 0;) {
        if (steps[i].kind == DO_KUBE_UNFREEZE &&
            text_equal(strchr(steps[i].id, '.'), strchr(freeze->id, '.'))) {
            return true;
        }
    }
    return false;
}

bool kube_put_left_paused(const struct plan_step *steps, size_t count, struct strbuf *out)
{
    char region[KUBE_STEP_NAME_BYTES] = "";
    int64_t found = 0;
    for (size_t i = 0; i < count; i++) {
        struct kube_step step;
        if (steps[i].kind != DO_KUBE_FREEZE || is_resumed(steps, count, &steps[i]) ||
            !kube_step_read(&steps[i], &step) || kube_step_is_of(&step, KUBE_APPLICATION_SET)) {
            continue;
        }
        const char *serves = step.serves[0] != '\0' ? step.serves : steps[i].region;
        text_copy(region, sizeof(region),
                  found == 0 || text_equal(region, serves) ? serves : "REGION");
        if (found++ < 3) {
            strbuf_put(out, found == 1 ? "the automation of " : ", ");
            strbuf_put(out, step.name);
        }
    }
    if (found > 3) {
        strbuf_put(out, " and ");
        strbuf_put_i64(out, found - 3);
        strbuf_put(out, " more");
    }
    if (found > 0) {
        strbuf_put_parts(out,
                         (const char *const[]){" stays paused until `farshore run unfreeze --to ",
                                               region, "`", NULL});
    }
    return found > 0;
}
