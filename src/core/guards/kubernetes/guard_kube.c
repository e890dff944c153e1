/*
 * guard_kube.c - can the plan's Kubernetes steps succeed, and will the workloads be what the users need?
 *
 * Rules: these guards are evaluated for the whole plan only; a step reads its own object before it sends.
 *        In a move they never STOP, because Kubernetes must not keep the streams from moving.
 * See:   include/farshore/core/plan/plan_kube_facts.h; tests/unit/core/guards/kubernetes/test_kube_guards.c
 */
#include <string.h>

#include "core/guards/guard_impl.h"
#include "farshore/core/plan/plan_kube_facts.h"
#include "farshore/core/views/view_kube.h"

#define KUBE_VERBS (VERB_MOVES_WORKLOADS | VERB_ONLY_KUBERNETES)
#define NAMED_MOST 3

/* "a, b, c and 4 more" */
struct names {
    struct strbuf text;
    int64_t count;
};

static struct names names_begin(const struct guard_ctx *ctx)
{
    struct names names = {0};
    strbuf_init(&names.text, ctx->report->alloc);
    return names;
}

static void names_add(struct names *names, const char *first, const char *second)
{
    if (names->count++ < NAMED_MOST) {
        strbuf_put_parts(&names->text,
                         (const char *const[]){names->count > 1 ? ", " : "", first, second, NULL});
    }
}

static const char *names_text(struct names *names)
{
    if (names->count > NAMED_MOST) {
        strbuf_put(&names->text, " and ");
        strbuf_put_i64(&names->text, names->count - NAMED_MOST);
        strbuf_put(&names->text, " more");
    }
    return names->text.text;
}

static bool moves_streams(const struct guard_ctx *ctx)
{
    return !verb_has(ctx->plan->verb, VERB_ONLY_KUBERNETES);
}

/* For a step that is known to fail. */
static enum guard_state failing_state(const struct guard_ctx *ctx)
{
    return moves_streams(ctx) ? GUARD_WARN : GUARD_STOP;
}

static int64_t list_age_ns(const struct guard_ctx *ctx, const char *region, enum kube_kind kind)
{
    size_t index = view_kube_region(ctx->model, region);
    return index != KUBE_NO_REGION ? view_kube_list(ctx->model, index, kind).age_ns : -1;
}

/* ---- what the planner noted ---- */

static const struct {
    const char *reason, *text;
    enum kube_kind kind;               /* whose list it is based on */
    const char *remedy, *shell_remedy; /* at most one; with neither, the guard's applies */
} issues[KUBE_ISSUES] = {
    [KUBE_ISSUE_NOT_LISTED] =
        {"not-listed", "steps may be missing, because a list failed: ", KUBE_NODE,
         .shell_remedy = "Give the read-only context the role that `farshore config rbac` "
                         "prints, or go on without these objects: --waive G39."},
    [KUBE_ISSUE_MISSING] = {"missing", "workloads are missing: ", KUBE_DEPLOYMENT, .remedy = NULL},
    [KUBE_ISSUE_OTHER_IMAGE] = {"other-image", "workloads have other images: ", KUBE_DEPLOYMENT,
                                .remedy = NULL},
    [KUBE_ISSUE_NO_COUNT] =
        {"no-count", "not scaled, because the planned replicas are unknown: ", KUBE_DEPLOYMENT,
         .shell_remedy = "Add these workloads to kubernetes.replicas, or leave them as they are "
                         "with --waive G42. An observer keeps the counts for the next time."},
    [KUBE_ISSUE_NO_BACKUP] = {"no-backup", "nothing is restored: ", KUBE_BACKUP, .remedy = NULL},
    [KUBE_ISSUE_OLD_BACKUP] = {"old", "the backup ", KUBE_BACKUP, .remedy = NULL},
    [KUBE_ISSUE_NEWER_BACKUP] =
        {"newer", "Velero does not list the newer backup ", KUBE_BACKUP,
         .shell_remedy = "Wait until Velero has synced its storage location (every minute "
                         "by default), or restore the older backup with --waive G43."},
    [KUBE_ISSUE_LOCATION] =
        {"location", "the backup storage location ", KUBE_BACKUP_LOCATION,
         .shell_remedy = "Repair the storage location (`velero backup-location get`), or try "
                         "the restore anyway with --waive G43."},
    [KUBE_ISSUE_SYNCING] = {"syncing", "a sync is already running: ", KUBE_APPLICATION,
                            .remedy = "Wait until the sync has ended, or terminate it in Argo CD."},
    [KUBE_ISSUE_SELF_HEAL] = {"self-heal", "an automated sync may reset the replicas of ",
                              KUBE_APPLICATION, .remedy = NULL},
    [KUBE_ISSUE_SHRINKS] = {"self-heal", "these may shrink the region to the replicas in Git: ",
                            KUBE_APPLICATION,
                            .shell_remedy =
                                "Commit the present replicas to Git, or leave them out of Git, and "
                                "remove any pause of KEDA there. If Git "
                                "has them, or the region may shrink, use --waive G44."},
    [KUBE_ISSUE_OWNED] = {"owned", "an owner may switch the automated sync on again: ",
                          KUBE_APPLICATION, .remedy = NULL},
    [KUBE_ISSUE_OUT_OF_REACH] =
        {"out-of-reach",
         "what deploys these workloads cannot be paused now, and would reset their replicas: ",
         KUBE_DEPLOYMENT,
         .shell_remedy =
             "If Argo CD died with the old region, use --waive G44: a watchdog on this machine "
             "pauses "
             "it "
             "when it returns. If it runs in a third cluster, set kubernetes.argocd.context."},
    [KUBE_ISSUE_UNKNOWN_CONTROLLER] = {NULL, "an unknown controller owns the replicas of ",
                                       KUBE_DEPLOYMENT, .remedy = NULL},
    [KUBE_ISSUE_AUTOSCALER] = {"autoscaler",
                               "an autoscaler allows fewer replicas than planned: ", KUBE_HPA,
                               .shell_remedy =
                                   "Raise its maximum. --waive G44 accepts fewer replicas."},
    [KUBE_ISSUE_KEDA_PAUSE] = {"autoscaler",
                               "KEDA's restored pause may scale down the workloads of ",
                               KUBE_SCALED_OBJECT,
                               .shell_remedy = "If the region has no users, use --waive G44."},
    [KUBE_ISSUE_PARTIAL_BACKUP] = {"partial", "the backup ", KUBE_BACKUP, .remedy = NULL},
    [KUBE_ISSUE_SECRET_NOT_READY] =
        {"secret", "these ExternalSecrets cannot read their store, so their Secrets may be stale: ",
         KUBE_EXTERNAL_SECRET,
         .shell_remedy = "Repair the secret store. With --waive G42 the pods start with the "
                         "Secrets as they are, "
                         "and DNS does not wait for a refresh."},
};

static void report_issue_in(struct guard_ctx *ctx, enum kube_issue issue, const char *region,
                            enum guard_state state)
{
    const struct kube_plan *kube = ctx->plan->kube;
    struct names names = names_begin(ctx);
    for (uint32_t i = 0; i < kube->note_count; i++) {
        if (kube->notes[i].issue == issue && kube->notes[i].region == region) {
            names_add(&names, kube->notes[i].text, "");
        }
    }
    if (names.count == 0) {
        return;
    }
    if (issues[issue].reason == NULL) {
        NOT_CHECKED(ctx, region, ": ", issues[issue].text, names_text(&names));
    } else {
        FIND_REASON(ctx, issues[issue].reason, NULL, region, state,
                    list_age_ns(ctx, region, issues[issue].kind), region, ": ", issues[issue].text,
                    names_text(&names));
    }
    if (issues[issue].remedy != NULL) {
        SET_REMEDY(ctx, issues[issue].remedy);
    } else if (issues[issue].shell_remedy != NULL) {
        SET_SHELL_REMEDY(ctx, issues[issue].shell_remedy);
    } else if (issue == KUBE_ISSUE_SELF_HEAL) {
        SET_REMEDY(ctx, "Pause it first with `farshore run freeze --to ", region,
                   "`, or leave the replicas out of Git. --waive G44 accepts the reset.");
        guard_set_console_remedy(ctx,
                                 "Pause it first with :freeze, or leave the replicas out of Git.");
    }
    strbuf_destroy(&names.text);
}

static void report_issue(struct guard_ctx *ctx, enum kube_issue issue, enum guard_state state)
{
    report_issue_in(ctx, issue, ctx->plan->kube->target.region, state);
    report_issue_in(ctx, issue, ctx->plan->kube->former.region, state);
}

static bool has_issue(const struct kube_plan *kube, enum kube_issue issue)
{
    for (uint32_t i = 0; i < kube->note_count; i++) {
        if (kube->notes[i].issue == issue) {
            return true;
        }
    }
    return false;
}

/* Is one of these steps asked for, in a cluster that can be used? Else G39 says why not. */
static bool has_usable_steps(const struct guard_ctx *ctx, unsigned steps)
{
    const struct kube_plan *kube = ctx->plan->kube;
    return kube != NULL && (kube->steps & steps) != 0 && kube->target.unusable == NULL;
}

/* ---- G39 ---- */

static void report_left_out(struct guard_ctx *ctx, const struct kube_side *side)
{
    const struct kube_plan *kube = ctx->plan->kube;
    bool is_target = side == &kube->target;
    struct names names = names_begin(ctx);
    for (uint32_t i = 0; i < kube->action_count; i++) {
        const struct kube_action *action = &kube->actions[i];
        if (action->is_left_out && action->step.region == side->region) {
            names_add(&names, action->step.id, "");
        }
    }
    if (names.count > 0 || (is_target && side->is_unresponsive)) {
        FIND_REASON(ctx, "left-out", NULL, side->region, GUARD_WARN, 0, side->region, ": ",
                    side->unusable,
                    "; left out: ", names.count > 0 ? names_text(&names) : "all Kubernetes steps",
                    is_target ? "; DNS does not wait for the workloads" : "");
        if (side == &kube->former) {
            SET_SHELL_REMEDY(ctx,
                             "That is expected if the region is dead: accept it with --waive G39. ",
                             "Argo CD there goes on syncing when the region returns.");
            guard_day(ctx)->outlook = OUTLOOK_UNAVOIDABLE;
        }
    } else if (is_target || (side->is_unresponsive && moves_streams(ctx) &&
                             (kube->steps & KUBE_DO_FREEZE) != 0)) {
        NOT_CHECKED(ctx, side->region, ": ", side->unusable, "; nothing is changed there");
    }
    strbuf_destroy(&names.text);
}

static void report_nodes(struct guard_ctx *ctx, const char *region)
{
    struct kube_view view;
    struct ready_number ready, all;
    (void)view_kube(ctx->model, view_kube_region(ctx->model, region), &view);
    const struct kube_nodes_view *nodes = &view.nodes;
    if (nodes->list.state != KUBE_LIST_OK) {
        NOT_CHECKED(ctx, region, ": the API server responds, but its nodes are unknown: ",
                    nodes->list.detail != NULL ? nodes->list.detail : "no list has arrived yet");
        return;
    }
    bool needs_nodes = (ctx->plan->kube->steps & KUBE_DO_SCALE) != 0;
    bool is_short = 2 * nodes->ready <= nodes->of || nodes->unschedulable >= nodes->of;
    FIND_REASON(ctx, needs_nodes && is_short ? "nodes" : NULL, NULL, region,
                needs_nodes && is_short ? GUARD_WARN : GUARD_GO, nodes->list.age_ns, region,
                ": the API server responds, and ", ready_print(&ready, nodes->ready), " of ",
                ready_print(&all, nodes->of), " nodes are Ready",
                nodes->of > 0 && nodes->unschedulable >= nodes->of ? ", but all are cordoned" : "");
    SET_SHELL_REMEDY(ctx,
                     "Repair or add nodes, or rely on the cluster's autoscaler with --waive G39.");
}

static void check_cluster(struct guard_ctx *ctx)
{
    const struct kube_plan *kube = ctx->plan->kube;
    if (kube == NULL) {
        if (view_kube_config(ctx->model) != NULL) {
            NOT_CHECKED(ctx, "Kubernetes is left out, because ",
                        ctx->plan->is_without_kubernetes  ? "--without-kubernetes was given"
                        : ctx->plan->asked != NULL        ? "only some streams move"
                        : ctx->plan->is_without_workloads ? "the workloads stay where they are"
                                                          : "kubernetes.steps is empty");
        }
        return;
    }
    if (kube->target.unusable != NULL) {
        report_left_out(ctx, &kube->target);
    } else {
        report_nodes(ctx, kube->target.region);
    }
    if (kube->former.unusable != NULL) {
        report_left_out(ctx, &kube->former);
    }
    if (kube->hub.unusable != NULL) {
        report_left_out(ctx, &kube->hub);
    }
    report_issue(ctx, KUBE_ISSUE_NOT_LISTED, GUARD_WARN);
}

const struct guard guard_kube_cluster = {
    .id = "G39",
    .risk = "kubernetes",
    .title = "Kubernetes cluster",
    .judge = check_cluster,
    .day =
        {.check = "kubernetes",
         .remedy =
             "repair the standby's cluster or the connection to it, and set its operate_context"},
    .verbs = KUBE_VERBS,
    .waiver = WAIVE_WARN,
    .accepts = "that Kubernetes may be left out or not ready",
    .remedy = "Repair the cluster or the connection to it, and set its operate_context. To move "
              "the streams and DNS without it, use --waive G39; to move only the streams, add "
              "--without-dns.",
    .console_remedy = "Repair the cluster or the connection to it, and set its operate_context.",
    .go = "The target's API server responds. For a scale, more than half of its nodes are Ready.",
    .warn = "Steps are left out because an API server does not respond or a cluster has no "
            "`operate_context`; a list of objects failed; or too few nodes are Ready.",
    .not_checked = "Kubernetes is left out of the plan, the nodes cannot be listed, or an "
                   "unusable cluster has no object that the plan is known to need.",
};

/* ---- G40 and G41 ---- */

struct tally {
    int64_t requests, passed;
    const char *unknown; /* why the first probe without a result has none */
};

/* Report the probes that failed, and count the others. */
static struct tally tally_probes(struct guard_ctx *ctx, bool is_review)
{
    const struct kube_plan *kube = ctx->plan->kube;
    struct tally tally = {0};
    for (uint32_t i = 0; kube != NULL && i < kube->action_count; i++) {
        const struct kube_action *action = &kube->actions[i];
        if (action->is_left_out || (!is_review && action->step.is_read)) {
            continue;
        }
        const struct kube_probe *probe = kube_find_probe(ctx->facts->kube, action->step.id);
        enum tri result = probe == NULL ? TRI_UNKNOWN
                          : is_review   ? probe->is_allowed
                                        : probe->is_accepted;
        tally.requests++;
        tally.passed += result == TRI_YES ? 1 : 0;
        if (result == TRI_NO) {
            FIND_REASON(ctx, is_review ? "denied" : "rejected", NULL, action->step.id,
                        failing_state(ctx), 0, action->step.id, ": ", probe->text);
            if (probe->is_wrong_cluster) {
                SET_REMEDY(ctx, "Correct the contexts in kubernetes.clusters. No waiver sends "
                                "these steps; in a move, --without-kubernetes leaves them out.");
                guard_set_console_remedy(
                    ctx, "Correct the contexts in kubernetes.clusters. A move can leave these "
                         "steps out: add without-kubernetes to its command.");
            }
        } else if (result == TRI_UNKNOWN && probe != NULL && tally.unknown == NULL) {
            tally.unknown = probe->is_allowed == TRI_NO ? "see G40" : probe->text;
        }
    }
    return tally;
}

static void check_probes(struct guard_ctx *ctx, bool is_review)
{
    struct tally tally = tally_probes(ctx, is_review);
    struct ready_number passed, all;
    if (tally.requests == 0 || guard_has_found(ctx)) {
        return;
    }
    (void)ready_print(&passed, tally.passed);
    (void)ready_print(&all, tally.requests);
    const char *what = is_review ? " steps passed an access review" : " requests passed a dry run";
    if (tally.passed == tally.requests && is_review && ctx->facts->kube->unverified[0] != '\0') {
        NOT_CHECKED(ctx, passed.text, " of ", all.text, what, ", but ",
                    ctx->facts->kube->unverified);
    } else if (tally.passed == tally.requests) {
        FIND(ctx, GUARD_GO, 0, passed.text, " of ", all.text, what);
    } else {
        NOT_CHECKED(ctx, passed.text, " of ", all.text, what, "; the others were not checked: ",
                    tally.unknown != NULL      ? tally.unknown
                    : ctx->facts->kube != NULL ? "only a sample is"
                                               : "the API server was not asked");
        if (tally.unknown == NULL && ctx->facts->kube != NULL && tally.passed > 0) {
            guard_set_uncheckable(ctx); /* the whole sample passed */
        }
    }
}

static void check_access(struct guard_ctx *ctx)
{
    check_probes(ctx, true);
}

const struct guard guard_kube_access = {
    .id = "G40",
    .risk = "rbac",
    .title = "Kubernetes permissions",
    .judge = check_access,
    .day = {.check = "kubernetes",
            .remedy = "give operate_context the roles that `farshore config rbac` prints"},
    .verbs = KUBE_VERBS,
    .waiver = WAIVE_WARN,
    .accepts = "that Kubernetes steps may be denied",
    .remedy = "Give operate_context the roles that `farshore config rbac` prints. In a move, "
              "--without-kubernetes leaves these steps out; with --waive G40 the streams move, and "
              "DNS waits for the failed step.",
    .console_remedy = "Give operate_context the roles that `farshore config rbac` prints. A move "
                      "can leave these steps out: add without-kubernetes to its command.",
    .go = "A SelfSubjectAccessReview allows the operator's context each request of the plan.",
    .warn = "In a failover, switchover or failback: a request is denied, or the context cannot be "
            "loaded or is not of the region's cluster.",
    .stop = "The same, for a verb that only changes Kubernetes.",
    .not_checked =
        "The API server did not respond in time, or the plan has more than 64 "
        "Kubernetes steps, of which a sample is checked. Or `operate_context` has another URL than "
        "`context`, and no object shows that both are one cluster.",
};

static void check_dry_run(struct guard_ctx *ctx)
{
    check_probes(ctx, false);
}

const struct guard guard_kube_dry_run = {
    .id = "G41",
    .risk = "dry-run",
    .title = "Kubernetes dry run",
    .judge = check_dry_run,
    .day = {.check = "kubernetes",
            .remedy = "correct what the API server or its admission webhook objects to"},
    .verbs = KUBE_VERBS,
    .waiver = WAIVE_WARN,
    .accepts = "that Kubernetes steps may be rejected",
    .remedy = "Correct what the API server or its admission webhook objects to. In a move, "
              "--without-kubernetes leaves these steps out; with --waive G41 the streams move, and "
              "DNS waits for the failed step.",
    .console_remedy = "Correct what the API server or its admission webhook objects to. A move "
                      "can leave these steps out: add without-kubernetes to its command.",
    .go = "The API server accepted each request with `dryRun=All`.",
    .warn = "In a failover, switchover or failback: it rejected one.",
    .stop = "The same, for a verb that only changes Kubernetes.",
    .not_checked = "As for G40; or an earlier step creates the object.",
};

/* ---- G42 to G44 ---- */

static void check_workloads(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    struct ready_number count, later;
    if (has_usable_steps(ctx, KUBE_DO_SECRETS)) {
        report_issue(ctx, KUBE_ISSUE_SECRET_NOT_READY, GUARD_WARN);
    }
    if (!has_usable_steps(ctx, KUBE_DO_SCALE)) {
        return;
    }
    const char *target = plan->kube->target.region;
    const char *other = target == plan->to ? plan->from : plan->to;
    uint32_t planned = kube_plan_count(plan, DO_KUBE_READY);
    int64_t absent = 0;
    for (uint32_t i = 0; i < plan->kube->action_count; i++) {
        const struct kube_action *action = &plan->kube->actions[i];
        absent += action->is_new && action->step.kind == DO_KUBE_READY ? 1 : 0;
    }
    report_issue(ctx, KUBE_ISSUE_MISSING, GUARD_WARN);
    report_issue(ctx, KUBE_ISSUE_OTHER_IMAGE, GUARD_WARN);
    report_issue(ctx, KUBE_ISSUE_NO_COUNT, GUARD_WARN);
    if (view_kube_list(ctx->model, view_kube_region(ctx->model, target), KUBE_ROLLOUT).state ==
        KUBE_LIST_FORBIDDEN) {
        NOT_CHECKED(ctx, "the Rollouts of ", target,
                    " cannot be listed, so none is scaled; see `farshore config rbac`");
    }
    if (has_issue(plan->kube, KUBE_ISSUE_NO_BASELINE)) {
        NOT_CHECKED(ctx, "the workloads of ", other, " were never seen, so those of ", target,
                    " were not compared with them");
    } else if (!guard_has_found(ctx) && planned > 0) {
        FIND(ctx, GUARD_GO, list_age_ns(ctx, other, KUBE_DEPLOYMENT), ready_print(&count, planned),
             planned == 1 ? " workload is" : " workloads are", " planned in ", target,
             ", with the images of ", other, absent > 0 ? "; " : "",
             absent > 0 ? ready_print(&later, absent) : "",
             absent > 0 ? " of them only after the restore or sync" : "");
    }
}

const struct guard guard_kube_workloads = {
    .id = "G42",
    .risk = "workloads",
    .title = "Standby workloads",
    .judge = check_workloads,
    .day = {.check = "workloads",
            .remedy = "deploy the workloads in the standby with the primary's images, and list "
                      "those without known replicas in kubernetes.replicas"},
    .verbs = KUBE_VERBS,
    .waiver = WAIVE_WARN,
    .accepts = "that standby workloads differ or may not start",
    .remedy =
        "Deploy them first, with `farshore run sync` or `farshore run restore`, or accept the "
        "difference with --waive G42.",
    .console_remedy = "Deploy them first, with :sync or :restore.",
    .go = "The target has each workload of the other region with the same images, or an earlier "
          "step may create it.",
    .warn = "A workload is missing, has other images, or has no known number of planned replicas; "
            "or an ExternalSecret cannot read its store.",
    .not_checked =
        "The other region's workloads were never seen, or listing Rollouts is forbidden.",
};

static void check_backup(struct guard_ctx *ctx)
{
    const struct kube_plan *kube = ctx->plan->kube;
    struct ready_number age;
    if (!has_usable_steps(ctx, KUBE_DO_RESTORE)) {
        return;
    }
    report_issue(ctx, KUBE_ISSUE_NO_BACKUP, GUARD_WARN);
    report_issue(ctx, KUBE_ISSUE_OLD_BACKUP, GUARD_WARN);
    report_issue(ctx, KUBE_ISSUE_NEWER_BACKUP, GUARD_WARN);
    report_issue(ctx, KUBE_ISSUE_LOCATION, GUARD_WARN);
    report_issue(ctx, KUBE_ISSUE_PARTIAL_BACKUP, GUARD_WARN);
    if (!guard_has_found(ctx) && kube->backup != NULL) {
        FIND(ctx, GUARD_GO, list_age_ns(ctx, kube->target.region, KUBE_BACKUP), "the backup ",
             kube->backup, " is ", ready_print_time(&age, kube->backup_age_ns),
             " old, and its storage location is available");
    }
}

const struct guard guard_kube_backup = {
    .id = "G43",
    .risk = "backup",
    .title = "Velero backup",
    .judge = check_backup,
    .day = {.check = "velero", .remedy = "repair the Velero schedule or its storage location"},
    .verbs = KUBE_VERBS,
    .waiver = WAIVE_WARN,
    .accepts = "an old, partial or missing backup",
    .remedy = "Choose another backup with --backup NAME, or accept it with --waive G43.",
    .console_remedy = "To restore another backup, type :restore NAME.",
    .go = "The backup is Completed, covers `kubernetes.namespaces`, is younger than "
          "`kubernetes.velero.objective`, and its "
          "storage location is available.",
    .warn = "The backup is too old or partial, or may be the target's own, the target does not "
            "list a newer one of the other region, the "
            "storage location is not available, or a move has no backup to restore.",
};

/* NACK's objects still declare the streams as they were before the move. */
static void report_nack_restart(struct guard_ctx *ctx)
{
    const struct kube_plan *kube = ctx->plan->kube;
    for (uint32_t i = 0; i < kube->action_count && ctx->plan->verb == VERB_UNFREEZE; i++) {
        const struct kube_action *action = &kube->actions[i];
        const struct kube_probe *probe = kube_find_probe(ctx->facts->kube, action->step.id);
        struct kube_step step;
        if (probe != NULL && probe->was_paused_by_move && kube_step_read(&action->step, &step) &&
            kube_step_is_of(&step, KUBE_NACK_DEPLOYMENT)) {
            FIND_REASON(ctx, "nack", NULL, action->step.region, GUARD_WARN, 0, action->step.region,
                        ": a move stopped NACK (", action->object,
                        "), which can undo the fence or promotion once it runs again");
            SET_SHELL_REMEDY(
                ctx, "Name the other objects after `unfreeze`, so that NACK stays stopped. "
                     "If its objects declare the streams as they are now, use --waive G44.");
        }
    }
}

static void check_argocd(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    if (plan->kube == NULL || plan->kube->target.unusable != NULL || plan->verb == VERB_RESTORE ||
        plan->verb == VERB_SECRETS) {
        return;
    }
    const char *target = plan->kube->target.region;
    enum kube_kind kind = KUBE_APPLICATION;
    struct kube_list_view list =
        view_kube_controller_list(ctx->model, view_kube_region(ctx->model, target), &kind);
    report_issue(ctx, KUBE_ISSUE_SYNCING, plan->verb == VERB_SYNC ? GUARD_STOP : GUARD_WARN);
    report_issue(ctx, KUBE_ISSUE_SELF_HEAL, GUARD_WARN);
    report_issue(ctx, KUBE_ISSUE_SHRINKS, GUARD_WARN);
    report_issue(ctx, KUBE_ISSUE_OWNED, GUARD_WARN);
    report_issue(ctx, KUBE_ISSUE_OUT_OF_REACH, GUARD_WARN);
    report_issue(ctx, KUBE_ISSUE_AUTOSCALER, GUARD_WARN);
    report_issue(ctx, KUBE_ISSUE_KEDA_PAUSE, GUARD_WARN);
    report_nack_restart(ctx);
    report_issue(ctx, KUBE_ISSUE_UNKNOWN_CONTROLLER, GUARD_GO);
    if (list.trust != TRUST_OK) {
        NOT_CHECKED(ctx, "the ", name_of(&names_kube_kind, kind), " objects of ", target,
                    " cannot be listed; see `farshore config rbac`");
    } else if (!guard_has_found(ctx)) {
        FIND(ctx, GUARD_GO, list.age_ns, "no sync, autoscaler or owner in ", target,
             " conflicts with a step");
    }
}

const struct guard guard_kube_argocd = {
    .id = "G44",
    .risk = "gitops",
    .title = "Argo CD, Flux and autoscalers",
    .consequence = "After a failover, a Kubernetes controller may undo or refuse a step.",
    .judge = check_argocd,
    .day = {.check = "argocd",
            .remedy = "leave the replicas out of Git, or ignore /spec/replicas with "
                      "ignoreDifferences and the sync option RespectIgnoreDifferences=true; an "
                      "Argo CD that dies with the primary cannot be paused before it returns"},
    .verbs = KUBE_VERBS,
    .waiver = WAIVE_WARN,
    .accepts = "that a controller may undo a Kubernetes step",
    .remedy =
        "Freeze the owner too, or add it to kubernetes.argocd.applications. If it leaves the sync "
        "policy alone, accept it with --waive G44.",
    .console_remedy = "Freeze the owner too, or add it to kubernetes.argocd.applications.",
    .go = "No controller would undo or refuse a step, or the plan pauses it.",
    .warn = "A sync is running; an automated sync that the plan cannot pause may undo a scale; an "
            "owner may undo a freeze; an autoscaler allows fewer replicas than planned; or an "
            "unfreeze may scale workloads down.",
    .stop = "For the verb sync: a sync is already running.",
    .not_checked = "A kind of controller cannot be listed, or an unknown controller owns a "
                   "workload's replicas.",
};
