/*
 * kube_plan.c - the Kubernetes part of a plan, and the verbs that have no other part.
 *
 * How:   the actions are chosen before any step is added, so that they can be probed even while the
 *        rest of the plan is incomplete. The verb then adds them in order.
 * Rules: the actions of an unusable cluster are listed as left out; they never prevent a move.
 * See:   include/farshore/core/plan/plan_kube_facts.h; tests/unit/core/plan/kubernetes/test_kube_plan.c
 */
#include <string.h>

#include "farshore/base/text.h"
#include "kube_plan_impl.h"

/* What each verb acts on. */
static const struct {
    unsigned steps;
    enum plan_kind counted; /* in the confirmation phrase */
    enum kube_kind kind;
    const char *nothing;
} verbs[VERBS] = {
    [VERB_FREEZE] = {KUBE_DO_FREEZE, DO_KUBE_FREEZE, KUBE_APPLICATION,
                     "no selected Argo CD Application or Flux object is automated"},
    [VERB_UNFREEZE] = {0, DO_KUBE_UNFREEZE, KUBE_APPLICATION,
                       "no selected object is paused by farshore"},
    [VERB_RESTORE] = {KUBE_DO_RESTORE, DO_KUBE_RESTORE, KUBE_BACKUP, "no backup can be restored"},
    [VERB_SYNC] = {KUBE_DO_SYNC, DO_KUBE_SYNC, KUBE_APPLICATION,
                   "there is no Argo CD Application to sync"},
    [VERB_SCALE] = {KUBE_DO_SCALE, DO_KUBE_READY, KUBE_DEPLOYMENT,
                    "no workload of kubernetes.namespaces has planned replicas"},
    [VERB_SECRETS] = {KUBE_DO_SECRETS, DO_KUBE_REFRESH, KUBE_EXTERNAL_SECRET,
                      "kubernetes.namespaces has no ExternalSecret"},
};

const struct kube_probe *kube_find_probe(const struct kube_facts *facts, const char *id)
{
    for (size_t i = 0; facts != NULL && i < facts->count; i++) {
        if (strcmp(facts->probes[i].id, id) == 0) {
            return &facts->probes[i];
        }
    }
    return NULL;
}

uint32_t kube_plan_count(const struct plan *plan, enum plan_kind kind)
{
    uint32_t count = 0;
    for (uint32_t i = 0; plan->kube != NULL && i < plan->kube->action_count; i++) {
        const struct kube_action *action = &plan->kube->actions[i];
        count += action->step.kind == kind && !action->is_left_out ? 1 : 0;
    }
    return count;
}

/* ---- the clusters ---- */

static const char *why_unresponsive(struct kube_ctx *ctx, size_t region)
{
    struct kube_view view;
    (void)view_kube(ctx->model, region, &view);
    if (view.api.state == KUBE_API_OK) {
        return NULL;
    }
    const char *what = view.api.state == KUBE_API_NOT_READY      ? "is not ready"
                       : view.api.state == KUBE_API_UNAUTHORIZED ? "rejects the read-only context"
                       : view.api.state == KUBE_API_ERROR        ? "cannot be queried"
                                                                 : "does not respond";
    return view.api.detail != NULL
               ? JOIN(ctx->plan, "the API server ", what, " (", view.api.detail, ")")
               : JOIN(ctx->plan, "the API server ", what);
}

/* Only its list of Applications is known, which every region shares. */
static const char *why_hub_unresponsive(struct kube_ctx *ctx, size_t region)
{
    struct kube_list_view list = view_kube_list(ctx->model, region, KUBE_APPLICATION);
    return list.state == KUBE_LIST_OK ? NULL
                                      : JOIN(ctx->plan, "the Applications cannot be listed",
                                             list.detail != NULL ? ": " : NULL, list.detail);
}

static struct kube_side side_of(struct kube_ctx *ctx, const char *name, size_t region)
{
    const struct plan_kube_settings *settings = &ctx->request->kube;
    struct kube_side side = {.region = name, .has_cluster = region != KUBE_NO_REGION};
    if (!side.has_cluster) {
        side.unusable = "kubernetes.clusters has no entry for this region";
        return side;
    }
    bool is_lost = ctx->plan->assumes_death && text_equal(name, ctx->plan->from);
    side.unusable = is_lost                      ? "the API server dies with its region"
                    : text_equal(name, KUBE_HUB) ? why_hub_unresponsive(ctx, region)
                                                 : why_unresponsive(ctx, region);
    side.is_unresponsive = side.unusable != NULL;
    size_t at = 0;
    while (at < settings->operable_count && !text_equal(settings->operable[at], name)) {
        at++;
    }
    if (at == settings->operable_count && side.unusable == NULL) {
        side.unusable = text_equal(name, KUBE_HUB)
                            ? "kubernetes.argocd has no operate_context"
                            : "its entry in kubernetes.clusters has no operate_context";
    }
    return side;
}

static void take_actions(struct kube_ctx *ctx)
{
    unsigned steps = ctx->kube->steps;
    if ((steps & KUBE_DO_RESTORE) != 0) {
        kube_choose_backup(ctx);
    }
    kube_find_deployers(ctx);
    if ((steps & KUBE_DO_FREEZE) != 0) {
        kube_take_freezes(ctx);
    }
    if ((steps & KUBE_DO_RESTORE) != 0) {
        kube_take_restore(ctx);
    }
    if ((steps & KUBE_DO_SYNC) != 0) {
        kube_take_syncs(ctx);
    }
    if ((steps & KUBE_DO_SECRETS) != 0) {
        kube_take_secrets(ctx);
    }
    if ((steps & KUBE_DO_SCALE) != 0) {
        kube_take_workloads(ctx);
        kube_take_keda_pauses(ctx);
    }
    if (ctx->is_move ? (steps & KUBE_DO_FREEZE) != 0 : ctx->plan->verb == VERB_UNFREEZE) {
        kube_take_unfreezes(ctx);
    }
    if (ctx->is_move) {
        kube_take_verifies(ctx);
    }
    kube_forget_deployers(ctx);
}

/* ---- a verb without anything to do ---- */

static bool names_kind(const struct kube_ctx *ctx, size_t region, const char *operand,
                       enum kube_kind kind)
{
    size_t cursor = 0;
    const struct kube_ref *ref = view_kube_next(ctx->model, region, kind, &cursor);
    while (ref != NULL && !(kube_matches(operand, ref) && kube_is_configured(ctx, ref))) {
        ref = view_kube_next(ctx->model, region, kind, &cursor);
    }
    return ref != NULL;
}

static bool names_any(const struct kube_ctx *ctx, size_t region, const char *operand)
{
    enum kube_kind usual = verbs[ctx->plan->verb].kind;
    for (enum kube_kind kind = 0; kind < KUBE_KINDS && region != KUBE_NO_REGION; kind++) {
        if ((kind == usual || (usual == KUBE_DEPLOYMENT && kube_is_workload(kind))) &&
            names_kind(ctx, region, operand, kind)) {
            return true;
        }
    }
    return false;
}

/* What pauses or resumes a workload may be of another kind, and in another cluster. */
static bool has_action(const struct kube_plan *kube, const char *operand)
{
    for (uint32_t i = 0; i < kube->action_count; i++) {
        struct kube_step step;
        if (kube_step_read(&kube->actions[i].step, &step) &&
            kube_matches(operand,
                         &(struct kube_ref){.namespace = step.namespace, .name = step.name})) {
            return true;
        }
    }
    return false;
}

static const char *find_unknown_operand(const struct kube_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    enum kube_kind kind = verbs[plan->verb].kind;
    const char *noun = kind == KUBE_DEPLOYMENT ? "workload" : name_of(&names_kube_kind, kind);
    for (size_t i = 0; i < ctx->request->stream_count; i++) {
        const char *operand = ctx->request->streams[i];
        if (names_any(ctx, ctx->pair.standby, operand) || has_action(ctx->kube, operand)) {
            continue;
        }
        const char *name = plan_keep_clean(plan, operand);
        return names_any(ctx, ctx->pair.primary, operand)
                   ? JOIN(plan, "the ", noun, " ", name, " is missing, and exists only in ",
                          plan->from, "; deploy or restore it first")
                   : JOIN(plan, "no ", noun, " is named ", name);
    }
    return NULL;
}

static const char *find_note(const struct kube_plan *kube, enum kube_issue issue)
{
    for (uint32_t i = 0; i < kube->note_count; i++) {
        if (kube->notes[i].issue == issue) {
            return kube->notes[i].text;
        }
    }
    return NULL;
}

static bool has_gitops(const struct kube_ctx *ctx, enum kube_kind kind)
{
    size_t cursor = 0;
    return kind == KUBE_APPLICATION && view_kube_next_gitops(ctx->model, &cursor) != NULL;
}

static const char *why_nothing(struct kube_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    const struct kube_plan *kube = ctx->kube;
    enum kube_kind kind = verbs[plan->verb].kind;
    if (kube->target.unusable != NULL) {
        return kube->target.unusable;
    }
    if (kube->object_count > 0) {
        return find_unknown_operand(ctx);
    }
    for (uint32_t i = 0; i < kube->action_count; i++) { /* all are left out */
        if (kube->actions[i].step.region == kube->former.region && kube->former.unusable != NULL) {
            return JOIN(plan, "Argo CD runs in ", kube->former.region, ": ", kube->former.unusable);
        }
    }
    if (kube->hub.unusable != NULL && kind == KUBE_APPLICATION) {
        return kube->hub.unusable;
    }
    if (find_note(kube, KUBE_ISSUE_NOT_LISTED) != NULL) {
        return JOIN(plan, "cannot list ", find_note(kube, KUBE_ISSUE_NOT_LISTED));
    }
    if (find_note(kube, KUBE_ISSUE_NO_BACKUP) != NULL) {
        return find_note(kube, KUBE_ISSUE_NO_BACKUP);
    }
    if (view_kube_list(ctx->model, ctx->pair.standby, kind).state == KUBE_LIST_NOT_INSTALLED &&
        !has_gitops(ctx, kind)) {
        return JOIN(plan, "the CRD for ", name_of(&names_kube_kind, kind), " is not installed");
    }
    if (find_note(kube, KUBE_ISSUE_NO_COUNT) != NULL) {
        return JOIN(plan, "the planned replicas are unknown, because the workloads of ", plan->from,
                    " were never seen; set kubernetes.replicas");
    }
    const char *unknown = find_unknown_operand(ctx);
    return unknown != NULL ? unknown : verbs[plan->verb].nothing;
}

/* ---- the part ---- */

static unsigned steps_of_move(const struct plan_request *request)
{
    return request->is_without_workloads ? request->kube.steps & KUBE_DO_FREEZE
                                         : request->kube.steps;
}

/* As with DNS, a move of only some streams does not move the users. */
static bool is_wanted(const struct plan_request *request)
{
    return verb_has(request->verb, VERB_ONLY_KUBERNETES) ||
           (verb_has(request->verb, VERB_MOVES_WORKLOADS) && !request->is_without_kubernetes &&
            request->stream_count == 0 && steps_of_move(request) != 0);
}

static const char *quote_operands(struct plan *plan, const struct plan_request *request)
{
    struct strbuf text;
    strbuf_init(&text, plan->alloc);
    for (size_t i = 0; i < request->stream_count; i++) {
        strbuf_put_char(&text, ' ');
        strbuf_put_shell(&text, plan_keep_clean(plan, request->streams[i]));
    }
    return plan_keep_end(plan, &text);
}

/* Once a failover has given the streams their names back, the old region has none to plan with. */
static void suggest_verbs(struct plan *plan)
{
    const char *target = plan->kube->target.region;
    if (verb_has(plan->verb, VERB_FAILS_OVER) && plan->lack != NULL && plan->stream_count == 0 &&
        plan->kube->is_unfinished) {
        plan->lack = JOIN(plan, plan->lack, "; if the streams have already moved, make Kubernetes ",
                          "ready with `farshore plan scale --to ", target,
                          "` and `farshore plan secrets --to ", target, "`");
    }
}

void plan_take_kube(struct plan_ctx *whole)
{
    struct plan *plan = whole->plan;
    struct kube_ctx ctx = {.model = whole->model,
                           .request = whole->request,
                           .facts = whole->facts->kube,
                           .config = view_kube_config(whole->model),
                           .plan = plan,
                           .is_move = !verb_has(plan->verb, VERB_ONLY_KUBERNETES)};
    if (ctx.config == NULL && !ctx.is_move) {
        plan->lack = "Kubernetes is not configured: add kubernetes.clusters to the configuration";
    }
    if (ctx.config == NULL || !is_wanted(ctx.request)) {
        return;
    }
    struct kube_plan *kube = plan->kube = ctx.kube = alloc_zeroed(plan->alloc, 1, sizeof(*kube));
    if (kube == NULL) {
        plan->has_failed = true;
        return;
    }
    const char *target = plan_next_primary(plan), *former = plan_next_standby(plan);
    ctx.pair = (struct kube_pair){.primary = view_kube_region(ctx.model, former),
                                  .standby = view_kube_region(ctx.model, target)};
    kube->steps = ctx.is_move ? steps_of_move(ctx.request) : verbs[plan->verb].steps;
    kube->backup_age_ns = -1;
    kube->operands = quote_operands(plan, ctx.request);
    kube->target = side_of(&ctx, target, ctx.pair.standby);
    kube->former = side_of(&ctx, former, ctx.pair.primary);
    if (ctx.config->has_hub) {
        kube->hub = side_of(&ctx, KUBE_HUB, ctx.pair.standby);
    }
    if (kube->target.has_cluster) {
        take_actions(&ctx);
    }
    kube->is_unfinished = kube->is_unfinished && kube->target.unusable == NULL;
    kube->object_count = ctx.is_move ? 0 : kube_plan_count(plan, verbs[plan->verb].counted);
    const char *why = ctx.is_move ? NULL : why_nothing(&ctx);
    plan->lack = why != NULL ? JOIN(plan, target, ": ", why) : plan->lack;
    suggest_verbs(plan);
}

/* ---- waiting for the first lists ---- */

#define SILENT_NS NS_PER_S
#define LISTS_NS (15 * NS_PER_S)

static bool is_due(const struct model *model, const char *name, int64_t waited_ns,
                   int64_t silent_ns, int64_t lists_ns)
{
    size_t region = name != NULL ? view_kube_region(model, name) : KUBE_NO_REGION;
    struct kube_view view;
    if (region == KUBE_NO_REGION || waited_ns >= lists_ns || !view_kube(model, region, &view)) {
        return false;
    }
    for (enum kube_kind kind = 0; kind < KUBE_KINDS && view.api.state == KUBE_API_OK; kind++) {
        struct kube_list_view list = view_kube_list(model, region, kind);
        if (list.state == KUBE_LIST_UNKNOWN ||
            (list.state == KUBE_LIST_OK && list.trust == TRUST_LAST_KNOWN)) {
            return true;
        }
    }
    return view.api.state == KUBE_API_UNKNOWN && waited_ns < silent_ns;
}

bool kube_plan_is_pending(const struct model *model, const struct plan *plan, int64_t waited_ns)
{
    const struct evt_kube_config *config = view_kube_config(model);
    if (config == NULL || plan->to == NULL ||
        !verb_has(plan->verb, VERB_ONLY_KUBERNETES | VERB_PROMOTES | VERB_CHANGES_DNS)) {
        return false;
    }
    const char *target = plan_next_primary(plan), *former = plan_next_standby(plan);
    bool is_urgent = verb_has(plan->verb, VERB_NEEDS_DEATH | VERB_ONLY_DNS);
    int64_t full_ns = config->timeout_ns + SILENT_NS;
    if (plan->is_without_kubernetes) { /* G45 still needs the lists, but they get only a moment */
        return is_due(model, target, waited_ns, SILENT_NS, SILENT_NS) ||
               is_due(model, former, waited_ns, SILENT_NS, SILENT_NS);
    }
    return is_due(model, target, waited_ns, plan->kube != NULL ? full_ns : SILENT_NS, LISTS_NS) ||
           is_due(model, former, waited_ns, is_urgent ? SILENT_NS : full_ns,
                  is_urgent ? config->timeout_ns : LISTS_NS);
}

/* ---- verbs ---- */

static void add_all_steps(struct plan_ctx *ctx)
{
    plan_add_kube_steps(ctx, STEP_IN_KUBERNETES);
}

const struct verb verb_freeze = {
    .traits = VERB_ONLY_KUBERNETES,
    .add_steps = add_all_steps,
    .help = "pause Argo CD, Flux and NACK for the region --to",
    .form_help = "form: pause Argo CD, Flux and NACK",
    .button = "Freeze",
    .undo = "unfreeze; each object keeps its settings in an annotation",
};

const struct verb verb_unfreeze = {
    .traits = VERB_ONLY_KUBERNETES,
    .add_steps = add_all_steps,
    .help = "resume the controllers that freeze, scale or a failover paused",
    .form_help = "form: resume paused controllers",
    .button = "Unfreeze",
    .undo = "freeze; what was synced by then stays",
};

const struct verb verb_restore = {
    .traits = VERB_ONLY_KUBERNETES,
    .add_steps = add_all_steps,
    .help = "restore a Velero backup in the region --to",
    .form_help = "form: restore a Velero backup",
    .button = "Restore",
    .undo = "not possible: restored objects must be deleted by hand",
};

const struct verb verb_sync = {
    .traits = VERB_ONLY_KUBERNETES,
    .add_steps = add_all_steps,
    .help = "sync Argo CD Applications in the region --to",
    .form_help = "form: sync Argo CD Applications",
    .button = "Sync",
    .undo = "roll the Applications back in Argo CD",
};

const struct verb verb_scale = {
    .traits = VERB_ONLY_KUBERNETES,
    .add_steps = add_all_steps,
    .help = "scale the workloads up in the region --to",
    .form_help = "form: scale workloads up",
    .button = "Scale",
    .undo = "scale the workloads down with kubectl or Argo CD",
};

const struct verb verb_secrets = {
    .traits = VERB_ONLY_KUBERNETES,
    .add_steps = add_all_steps,
    .help = "make External Secrets refresh in the region --to",
    .form_help = "form: refresh External Secrets",
    .button = "Refresh",
    .undo = "nothing to undo: the Secrets get their stores' present values",
};
