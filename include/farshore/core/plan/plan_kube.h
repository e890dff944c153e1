/*
 * plan_kube.h - the Kubernetes steps of a plan: what each one carries, and the request that it sends.
 *
 * A step has the trait STEP_IN_KUBERNETES, an id that begins with KUBE_STEP_PREFIX, the cluster's `region`, and a
 * `body` that names one object. It has no account, stream or subject. The body is hashed and journaled, so it
 * holds nothing that changes by itself, such as a resourceVersion. A step reads its object first, and sends
 * nothing if the goal is reached already.
 *
 *   kind            object                 goal
 *   KUBE_FREEZE     Application            spec.syncPolicy.automated is absent or disabled
 *                   ApplicationSet         it leaves its Applications' sync policy and annotations alone
 *                   Flux object            spec.suspend is true
 *                   NACK's Deployment      it has no replicas
 *   KUBE_UNFREEZE   any that was changed   the annotation KUBE_PAUSED_POLICY is absent; with `restores_pause`,
 *                                          so is KUBE_SAVED_PAUSE
 *   KUBE_READ_ONLY  BackupStorageLocation  spec.accessMode is ReadOnly
 *   KUBE_RESTORE    Restore                it exists, is of `backup`, and its phase is Completed
 *   KUBE_SYNC       Application            the sync that this run started has succeeded; never sent while
 *                                          another operation runs
 *   KUBE_REFRESH    ExternalSecret         it was refreshed after this run's request, and is Ready
 *   KUBE_HOLD       HPA or ScaledObject    its minimum is at least `replicas`; with `lifts_pause`, KEDA is not paused
 *   KUBE_SCALE      workload               spec.replicas is at least `replicas`: nothing is scaled down
 *   KUBE_READY      workload               the controller has seen the spec, and `replicas` pods are Ready;
 *                                          it only reads
 *   KUBE_VERIFY     workload               spec.replicas stays at least `replicas` for a moment; it only reads
 *
 * Order in a plan: the rescue, all KUBE_FREEZE, the streams, then KUBE_READ_ONLY to KUBE_READY in the order
 * above, DNS, all KUBE_UNFREEZE, and last KUBE_VERIFY. KUBE_READ_ONLY to KUBE_READY wait for the freezes but not
 * for the streams. Adjacent steps of one kind and wave do not depend on each other.
 */
#ifndef FARSHORE_CORE_PLAN_KUBE_H
#define FARSHORE_CORE_PLAN_KUBE_H

#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/events/events_kube.h"
#include "farshore/core/plan/plan_step.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/json_out.h"

#define KUBE_STEP_PREFIX "kube-"

/* Annotations of a paused object: the merge patch that puts its spec back (of an Application, its former
 * spec.syncPolicy.automated), and the verb that paused it. */
#define KUBE_PAUSED_POLICY "farshore/paused-automation"
#define KUBE_PAUSED_BY "farshore/paused-by"
/* Of a ScaledObject: KEDA's pause annotations that a hold removed, as a JSON object. It outlasts the hold,
 * because the pause would scale down a region that has the users. */
#define KUBE_SAVED_PAUSE "farshore/saved-keda-pause"
#define KEDA_PAUSED_REPLICAS "autoscaling.keda.sh/paused-replicas"
/* The annotation that makes External Secrets refresh, and the name of the entry in a sync's `info`. */
#define KUBE_FORCE_SYNC "force-sync"
#define KUBE_SYNC_INFO "farshore-run"

/* A named value of every step: kubernetes.ready_timeout in milliseconds. */
#define KUBE_STEP_TIMEOUT "timeout_ms"

/* A named value of KUBE_HOLD in a move that sends the users over: kubernetes.autoscaler_hold in milliseconds. */
#define KUBE_STEP_HOLD "hold_ms"

/* A named value of KUBE_UNFREEZE: the Application was Synced at the plan, and stays paused if it is not now. */
#define KUBE_STEP_IF_SYNCED "if_synced"

#define KUBE_STEP_NAME_BYTES 256
#define KEDA_DEFAULT_MOST 100 /* a ScaledObject's maxReplicaCount */

/* Where a kind that steps act on is in the API. */
struct kube_api {
    const char *api, *resource;
    const char *word; /* in a step's id; "" for the usual kind of its steps */
};

/* Its members are NULL if no step acts on the kind. */
struct kube_api kube_api_of(enum kube_kind kind);

/* A step's body, decoded. */
struct kube_step {
    enum plan_kind kind;
    char api[64];      /* "apps/v1" */
    char resource[32]; /* "deployments" */
    char namespace[64];
    char name[KUBE_STEP_NAME_BYTES];
    int64_t replicas;                  /* KUBE_HOLD to KUBE_VERIFY */
    char backup[KUBE_STEP_NAME_BYTES]; /* KUBE_RESTORE */
    struct json_span namespaces;       /* KUBE_RESTORE: array inside the body; empty span for all */
    char verb[16];                     /* KUBE_FREEZE, KUBE_HOLD: the value of KUBE_PAUSED_BY */
    char serves[KUBE_STEP_NAME_BYTES]; /* the region whose unfreeze resumes it; "": the step's */
    char deployer[KUBE_DEPLOYER_BYTES]; /* KUBE_READY: it could not be paused; "" none */
    int64_t wave;        /* KUBE_FREEZE: an owner is paused in an earlier wave than what it owns */
    bool is_optional;    /* a failure does not block the DNS flip */
    bool lifts_pause;    /* KUBE_HOLD: it also removes and saves KEDA's pause */
    bool restores_pause; /* KUBE_UNFREEZE: it also puts that pause back */
    int64_t delay_ns;    /* PLAN_WAIT_S: before it does, for cached DNS answers to expire */
    bool needs_synced;   /* KUBE_STEP_IF_SYNCED */
    int64_t timeout_ns;  /* to reach the goal after the request is accepted */
};

/* Decode a step. False: its body is malformed, or a name in it could not be part of a URL. */
bool kube_step_read(const struct plan_step *step, struct kube_step *out);

/* Is the step's object of this kind? */
bool kube_step_is_of(const struct kube_step *step, enum kube_kind kind);

/* Append the path of the step's object, for a GET. */
void kube_step_put_path(const struct kube_step *step, struct strbuf *out);

/* Values known only at run time that a request needs. */
struct kube_step_input {
    const char *resource_version; /* of the object as it was just read; NULL: no precondition */
    /* JSON. KUBE_FREEZE, KUBE_HOLD: what to save in KUBE_PAUSED_POLICY. KUBE_UNFREEZE: what that holds; NULL only
     * removes the annotations, for an object that was resumed by hand. KUBE_SYNC: the syncOptions; NULL none. */
    const char *policy;
    /* A merge patch of the spec. KUBE_FREEZE, KUBE_HOLD: from kube_put_pause(); NULL: as for an empty object.
     * KUBE_REFRESH: NULL none. */
    const char *spec;
    const char *pause; /* from kube_put_keda_pause(): what the step lifts or restores; NULL none */
    const char *token; /* KUBE_SYNC, KUBE_REFRESH: a value unique to the run, such as its id */
    const char *user;  /* KUBE_SYNC: the initiator that Argo CD shows; NULL for "farshore" */
};

/*
 * Append the path and the body of the step's request. The plan's dry run and the step itself both use it.
 *
 * Returns  "POST" (application/json) or "PATCH" (application/merge-patch+json); NULL if the step only reads.
 */
const char *kube_step_put_request(const struct kube_step *step, const struct kube_step_input *input,
                                  struct strbuf *path, struct strbuf *body);

/*
 * For KUBE_FREEZE and KUBE_HOLD: append the merge patch of the object's spec that reaches the goal, and what
 * KUBE_PAUSED_POLICY is to hold. Returns false if the spec needs no change.
 */
bool kube_put_pause(const struct kube_step *step, struct json_span spec, struct strbuf *patch,
                    struct strbuf *saved);

/* Does one of these annotations keep KEDA from scaling up? */
bool kube_has_keda_pause(struct json_span annotations);

/* Append those annotations as a JSON object. */
void kube_put_keda_pause(struct json_span annotations, struct strbuf *out);

/* Append the members of a patch of annotations that lift or restore `pause`, if the step does either. */
void kube_put_keda_patch(const struct kube_step *step, const char *pause, struct json_out *out);

/* Does an ApplicationSet with this spec leave a paused Application as it is? */
bool kube_set_allows_pause(struct json_span spec);

/* Is the text a name that Kubernetes could have given an object or a namespace? */
bool kube_step_is_name(const char *text);

#endif
