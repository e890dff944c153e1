/*
 * kube_plan_impl.h - what the files that choose a plan's Kubernetes actions share.
 */
#ifndef FARSHORE_CORE_KUBE_PLAN_IMPL_H
#define FARSHORE_CORE_KUBE_PLAN_IMPL_H

#include "core/plan/plan_impl.h"
#include "farshore/core/plan_kube_facts.h"
#include "farshore/core/view_kube.h"

struct kube_ctx {
    const struct model *model;
    const struct plan_request *request;
    const struct kube_facts *facts; /* NULL: nothing was probed yet */
    const struct evt_kube_config *config;
    struct plan *plan;
    struct kube_plan *kube;
    struct kube_pair pair;      /* `standby` is the target, whatever its role */
    bool is_move;               /* else the verb is about Kubernetes alone */
    struct kube_action nowhere; /* a dummy that is returned when memory runs out */
};

/* The members of a step's body; see struct kube_step. */
struct kube_object {
    const char *api, *resource, *namespace, *name;
    int64_t replicas;
    const char *backup;
};

/* ---- kube_action.c ---- */

/* Add an action. The caller fills in its change, and its step's title and undo. */
struct kube_action *kube_add_action(struct kube_ctx *ctx, const struct kube_side *side,
                                    enum plan_kind kind, const struct kube_object *object);
void kube_add_note(struct kube_ctx *ctx, enum kube_issue issue, const char *region,
                   const char *text);

/* "shop/api" */
const char *kube_name_of(struct kube_ctx *ctx, const struct kube_ref *ref);

/* Is the object in a namespace that this configuration names? An observer may have handed on others. */
bool kube_is_configured(const struct kube_ctx *ctx, const struct kube_ref *ref);

/* Is it, and do the verb's operands select it, as NAME or NAMESPACE/NAME? Without operands, all do. */
bool kube_is_named(const struct kube_ctx *ctx, const struct kube_ref *ref);
bool kube_matches(const char *operand, const struct kube_ref *ref);

/* Is the target's list of this kind usable? If it failed, that is noted. */
bool kube_has_list(struct kube_ctx *ctx, enum kube_kind kind);

/* ---- kube_argocd.c ---- */

void kube_take_freezes(struct kube_ctx *ctx);
void kube_take_syncs(struct kube_ctx *ctx);
void kube_take_unfreezes(struct kube_ctx *ctx);

/* ---- kube_velero.c ---- */

void kube_take_restore(struct kube_ctx *ctx);

/* ---- kube_workloads.c ---- */

void kube_take_secrets(struct kube_ctx *ctx);
void kube_take_workloads(struct kube_ctx *ctx);

/* The target's Application whose self-heal would undo the plan's scale of the workload; NULL none. */
const struct evt_kube_app *kube_undoer_of(const struct kube_ctx *ctx,
                                          const struct kube_workload_view *workload);

#endif
