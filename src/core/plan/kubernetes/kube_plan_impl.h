/*
 * kube_plan_impl.h - what the files that choose a plan's Kubernetes actions share.
 */
#ifndef FARSHORE_CORE_KUBE_PLAN_IMPL_H
#define FARSHORE_CORE_KUBE_PLAN_IMPL_H

#include "core/plan/plan_impl.h"
#include "farshore/core/plan/plan_kube_facts.h"
#include "farshore/core/views/view_kube.h"

#define NESTING_MOST 8 /* of owners, which may also form a loop */

/* An object of Argo CD or Flux, and its part in the plan. */
struct kube_deployer {
    const struct evt_kube_app *app;
    const struct kube_side *host;   /* NULL: in a cluster that is no part of the plan */
    const struct kube_side *serves; /* the side that it deploys to, or that needs it paused; NULL */
    struct kube_deployer *owner;    /* NULL: none is listed */
    int64_t wave;                   /* the number of its owners */
    bool is_frozen;                 /* by this plan */
    bool is_held;                   /* it must not be resumed */
    bool undoes_pause;              /* its sync would resume a paused object */
};

struct kube_ctx {
    const struct model *model;
    const struct plan_request *request;
    const struct kube_facts *facts; /* NULL: nothing was probed yet */
    const struct evt_kube_config *config;
    struct plan *plan;
    struct kube_plan *kube;
    struct kube_pair pair;                /* `standby` is the target, whatever its role */
    bool is_move;                         /* else the verb is about Kubernetes alone */
    const struct evt_kube_backup *backup; /* to restore; NULL none */
    struct kube_deployer *deployers;
    size_t deployer_count;
    struct kube_action nowhere; /* a dummy that is returned when memory runs out */
};

/* The members of a step's body; see struct kube_step. */
struct kube_object {
    enum kube_kind kind;
    const char *namespace, *name;
    int64_t replicas, wave;
    const char *backup, *serves, *deployer;
    bool is_optional, lifts_pause, restores_pause;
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

/* ---- kube_deployers.c ---- */

/* Fill ctx->deployers. Call it once the backup is chosen, and before any action is taken. */
void kube_find_deployers(struct kube_ctx *ctx);
void kube_forget_deployers(struct kube_ctx *ctx);

/* NULL if the app is. */
struct kube_deployer *kube_deployer_of(const struct kube_ctx *ctx, const struct evt_kube_app *app);

/* NACK's Deployment in that side's cluster, if NACK has objects there or was stopped; else NULL. */
const struct evt_kube_managed *kube_nack_of(const struct kube_ctx *ctx,
                                            const struct kube_side *side);

/* What deploys that Deployment; NULL if it is not listed. */
struct kube_deployer *kube_deployer_of_nack(const struct kube_ctx *ctx,
                                            const struct kube_side *side);

/* Does the move end with the streams that this side's NACK objects were written for? */
bool kube_restarts_nack(const struct kube_ctx *ctx, const struct kube_side *side);

/* ---- kube_freezes.c ---- */

/* Does the move also resume what was paused before it? A failback ends the incident. */
bool kube_resumes_earlier(const struct kube_ctx *ctx);

/* In a failback, Git has the present replicas of an Application that is Synced, so its sync step
 * changes none. The unfreeze step checks that again, as Argo CD may not have seen the last commit. */
bool kube_trusts_sync(const struct kube_ctx *ctx, const struct evt_kube_app *app);

void kube_take_freezes(struct kube_ctx *ctx);
void kube_take_syncs(struct kube_ctx *ctx);
void kube_take_unfreezes(struct kube_ctx *ctx);

/* For a move: restore the pauses of KEDA that farshore has lifted in the region that the users leave. */
void kube_take_keda_pauses(struct kube_ctx *ctx);

/* ---- kube_velero.c ---- */

/* Set ctx->backup, or note why there is none. */
void kube_choose_backup(struct kube_ctx *ctx);
void kube_take_restore(struct kube_ctx *ctx);

/* ---- kube_workloads.c ---- */

void kube_take_secrets(struct kube_ctx *ctx);
void kube_take_workloads(struct kube_ctx *ctx);

void kube_take_verifies(struct kube_ctx *ctx);

/* What deploys the workload to the target; NULL if that is not listed. */
const struct evt_kube_app *kube_deployer_of_workload(const struct kube_ctx *ctx,
                                                     const struct kube_workload_view *workload);

/* Might the Application create this workload, which the target lacks, and then reset its replicas? */
bool kube_may_create(const struct kube_ctx *ctx, const struct evt_kube_app *app,
                     const struct kube_workload_view *workload);

/* Note that `app` may reset the replicas of `object`, unless it is NULL, manual, paused or unreachable. */
void kube_note_if_running(struct kube_ctx *ctx, const struct evt_kube_app *app, const char *region,
                          const char *object);

/* The workload's deployer, if its sync would undo the plan's scale of the workload; else NULL. */
const struct evt_kube_app *kube_undoer_of(const struct kube_ctx *ctx,
                                          const struct kube_workload_view *workload);

/* The workload's autoscaler in the target, if it may go below the planned replicas, or its pause is to be
 * lifted; else NULL. */
const struct evt_kube_managed *kube_low_autoscaler_of(const struct kube_ctx *ctx,
                                                      const struct kube_workload_view *workload);

#endif
