/*
 * kube_argocd.c - choose the Argo CD Applications that a plan pauses, syncs and resumes.
 *
 * Rules: a move resumes only what it paused itself. An Application whose self-heal would undo the scale
 *        stays paused, and so does each Application above it, which would switch its automation on again.
 * See:   docs/KUBERNETES-ACTIONS.md; tests/unit/core/kube_plan/test_kube_plan.c
 */
#include <string.h>

#include "farshore/base/text.h"
#include "kube_plan_impl.h"

#define PARENT "Application/"
#define NESTING_MOST 8

static struct kube_object object_of(const struct evt_kube_app *app)
{
    return (struct kube_object){.api = "argoproj.io/v1alpha1",
                                .resource = "applications",
                                .namespace = app->ref.namespace,
                                .name = app->ref.name};
}

/* The side's next Application that the configuration and the operands select; NULL at the end. */
static const struct evt_kube_app *next_app(const struct kube_ctx *ctx, const struct kube_side *side,
                                           size_t *cursor)
{
    struct kube_app_view view;
    while (view_kube_next_app(ctx->model, ctx->pair, cursor, &view)) {
        const struct evt_kube_app *app = side == &ctx->kube->target ? view.standby : view.primary;
        if (app != NULL && kube_is_named(ctx, &app->ref)) {
            return app;
        }
    }
    return NULL;
}

/* The Application that deploys this one; NULL none. */
static const struct evt_kube_app *parent_of(const struct kube_ctx *ctx,
                                            const struct evt_kube_app *app)
{
    if (app->owner == NULL || strncmp(app->owner, PARENT, strlen(PARENT)) != 0) {
        return NULL;
    }
    return (const struct evt_kube_app *)view_kube_find(
        ctx->model, view_kube_region(ctx->model, app->ref.region), KUBE_APPLICATION,
        app->ref.namespace, app->owner + strlen(PARENT));
}

/* Would its owner put the policy back? A parent that is manual, or that the plan pauses too, would not. */
static bool is_overruled(const struct kube_ctx *ctx, const struct kube_side *side,
                         const struct evt_kube_app *app)
{
    const struct evt_kube_app *parent = parent_of(ctx, app);
    if (parent == NULL || !parent->is_automated) {
        return parent == NULL && app->owner != NULL;
    }
    size_t cursor = 0;
    const struct evt_kube_app *other = next_app(ctx, side, &cursor);
    while (other != NULL && other != parent) {
        other = next_app(ctx, side, &cursor);
    }
    return other == NULL;
}

static void note_if_syncing(struct kube_ctx *ctx, const struct evt_kube_app *app)
{
    if (ctx->kube->target.unusable == NULL &&
        (text_equal(app->operation, "Running") || text_equal(app->operation, "Terminating"))) {
        kube_add_note(ctx, KUBE_ISSUE_SYNCING, ctx->kube->target.region,
                      kube_name_of(ctx, &app->ref));
    }
}

static void take_freezes_of(struct kube_ctx *ctx, const struct kube_side *side)
{
    struct plan *plan = ctx->plan;
    size_t cursor = 0;
    for (const struct evt_kube_app *app = next_app(ctx, side, &cursor); app != NULL;
         app = next_app(ctx, side, &cursor)) {
        if (!app->is_automated) {
            continue;
        }
        const struct kube_object object = object_of(app);
        struct kube_action *action = kube_add_action(ctx, side, DO_KUBE_FREEZE, &object);
        action->change = "automated sync off";
        action->step.title =
            JOIN(plan, "pause the automated sync of ", action->object, " in ", side->region);
        action->step.undo = JOIN(plan, "farshore run unfreeze --to ", side->region);
        if (side->unusable == NULL && is_overruled(ctx, side, app)) {
            kube_add_note(ctx, KUBE_ISSUE_OWNED, side->region,
                          JOIN(plan, action->object, " (", app->owner, ")"));
        }
        if (side == &ctx->kube->target && (ctx->kube->steps & KUBE_DO_SYNC) == 0) {
            note_if_syncing(ctx, app);
        }
    }
}

void kube_take_freezes(struct kube_ctx *ctx)
{
    if (kube_has_list(ctx, KUBE_APPLICATION)) {
        take_freezes_of(ctx, &ctx->kube->target);
    }
    if (ctx->kube->former.has_cluster) {
        take_freezes_of(ctx, &ctx->kube->former);
    }
}

void kube_take_syncs(struct kube_ctx *ctx)
{
    const struct kube_side *side = &ctx->kube->target;
    size_t cursor = 0;
    if ((ctx->kube->steps & KUBE_DO_FREEZE) == 0 && !kube_has_list(ctx, KUBE_APPLICATION)) {
        return;
    }
    for (const struct evt_kube_app *app = next_app(ctx, side, &cursor); app != NULL;
         app = next_app(ctx, side, &cursor)) {
        const struct kube_object object = object_of(app);
        struct kube_action *action = kube_add_action(ctx, side, DO_KUBE_SYNC, &object);
        action->change = "sync, without pruning";
        action->step.title = JOIN(ctx->plan, "sync ", action->object, " in ", side->region,
                                  " to its target revision");
        action->step.undo = "roll the Application back in Argo CD";
        note_if_syncing(ctx, app);
    }
}

/* ---- resuming ---- */

static struct kube_action *add_unfreeze(struct kube_ctx *ctx, const struct kube_side *side,
                                        const struct evt_kube_app *app)
{
    const struct kube_object object = object_of(app);
    struct kube_action *action = kube_add_action(ctx, side, DO_KUBE_UNFREEZE, &object);
    action->change = "automated sync as before";
    action->step.title =
        JOIN(ctx->plan, "resume the automated sync of ", action->object, " in ", side->region);
    action->step.undo = JOIN(ctx->plan, "farshore run freeze --to ", side->region);
    return action;
}

/* Append " NAME " for each Application of the target that must stay paused. */
static void list_held(const struct kube_ctx *ctx, struct strbuf *out)
{
    struct kube_workload_view workload;
    struct strbuf word;
    size_t cursor = 0;
    strbuf_init(&word, out->alloc);
    while (view_kube_next_workload(ctx->model, ctx->pair, &cursor, &workload)) {
        const struct evt_kube_app *app = kube_undoer_of(ctx, &workload);
        for (int depth = 0; app != NULL && depth < NESTING_MOST; depth++) {
            strbuf_reset(&word);
            strbuf_put_parts(&word, (const char *const[]){" ", app->ref.name, " ", NULL});
            strbuf_put(out, strstr(out->text, word.text) == NULL ? word.text : "");
            app = parent_of(ctx, app);
        }
    }
    out->has_failed = out->has_failed || word.has_failed;
    strbuf_destroy(&word);
}

static void take_own_unfreezes(struct kube_ctx *ctx, const struct kube_side *side, const char *held)
{
    struct plan *plan = ctx->plan;
    struct kube_plan *kube = ctx->kube;
    size_t cursor = 0;
    for (const struct evt_kube_app *app = next_app(ctx, side, &cursor); app != NULL;
         app = next_app(ctx, side, &cursor)) {
        if (app->is_automated && strstr(held, JOIN(plan, " ", app->ref.name, " ")) == NULL) {
            (void)add_unfreeze(ctx, side, app);
        } else if (!app->is_automated && app->is_paused && side == &kube->target) {
            const char *name = kube_name_of(ctx, &app->ref);
            kube->paused = kube->paused != NULL ? JOIN(plan, kube->paused, ", ", name) : name;
        }
    }
}

/* Does the Application deploy a workload that has pods? */
static bool has_pods(const struct kube_ctx *ctx, const struct evt_kube_app *app)
{
    struct kube_workload_view workload;
    size_t cursor = 0;
    while (view_kube_next_workload(ctx->model, ctx->pair, &cursor, &workload)) {
        const struct evt_kube_workload *own = workload.standby;
        if (own != NULL && own->replicas > 0 &&
            (own->application != NULL ? text_equal(own->application, app->ref.name)
                                      : text_equal(own->ref.namespace, app->target_namespace))) {
            return true;
        }
    }
    return false;
}

static void take_saved_unfreezes(struct kube_ctx *ctx)
{
    const struct kube_side *side = &ctx->kube->target;
    size_t cursor = 0;
    for (const struct evt_kube_app *app = next_app(ctx, side, &cursor); app != NULL;
         app = next_app(ctx, side, &cursor)) {
        if (!app->is_paused) {
            continue;
        }
        const struct kube_action *action = add_unfreeze(ctx, side, app);
        const struct kube_probe *probe = kube_find_probe(ctx->facts, action->step.id);
        bool may_heal = probe == NULL || probe->is_accepted != TRI_YES || probe->self_heals;
        /* After a move's scale, Synced may only mean that Argo CD has not compared again. */
        bool may_differ =
            !text_equal(app->sync, "Synced") || (probe != NULL && probe->was_paused_by_move);
        if (may_heal && may_differ && !app->is_automated && !app->ignores_replicas &&
            has_pods(ctx, app)) {
            kube_add_note(ctx, KUBE_ISSUE_SHRINKS, side->region,
                          JOIN(ctx->plan, action->object, " to those in Git, which may shrink ",
                               side->region));
        }
    }
}

void kube_take_unfreezes(struct kube_ctx *ctx)
{
    if (!ctx->is_move) {
        if (kube_has_list(ctx, KUBE_APPLICATION)) {
            take_saved_unfreezes(ctx);
        }
        return;
    }
    struct strbuf held;
    strbuf_init(&held, ctx->plan->alloc);
    list_held(ctx, &held);
    ctx->plan->has_failed = ctx->plan->has_failed || held.has_failed;
    if (ctx->kube->target.unusable == NULL) {
        take_own_unfreezes(ctx, &ctx->kube->target, held.text);
    }
    if (ctx->kube->former.has_cluster && ctx->kube->former.unusable == NULL) {
        take_own_unfreezes(ctx, &ctx->kube->former, "");
    }
    strbuf_destroy(&held);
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
    const char *region = NULL;
    int64_t found = 0;
    for (size_t i = 0; i < count; i++) {
        struct kube_step step;
        if (steps[i].kind != DO_KUBE_FREEZE || is_resumed(steps, count, &steps[i]) ||
            !kube_step_read(&steps[i], &step)) {
            continue;
        }
        region = steps[i].region;
        if (found++ < 3) {
            strbuf_put(out, found == 1 ? "the automated sync of " : ", ");
            strbuf_put(out, step.name);
        }
    }
    if (found > 3) {
        strbuf_put(out, " and ");
        strbuf_put_i64(out, found - 3);
        strbuf_put(out, " more");
    }
    if (region != NULL) {
        strbuf_put_parts(out,
                         (const char *const[]){" stays paused until `farshore run unfreeze --to ",
                                               region, "`", NULL});
    }
    return region != NULL;
}
