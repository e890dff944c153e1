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
 *   KUBE_UNFREEZE   Application            the annotation KUBE_PAUSED_POLICY is absent
 *   KUBE_READ_ONLY  BackupStorageLocation  spec.accessMode is ReadOnly
 *   KUBE_RESTORE    Restore                it exists, is of `backup`, and its phase is Completed
 *   KUBE_SYNC       Application            the sync that this run started has succeeded; never sent while
 *                                          another operation runs
 *   KUBE_REFRESH    ExternalSecret         it was refreshed after this run's request, and is Ready
 *   KUBE_SCALE      Deployment or          spec.replicas is at least `replicas`: nothing is scaled down
 *   KUBE_READY        StatefulSet          the controller has seen the spec, and `replicas` pods are Ready;
 *                                          it only reads
 *
 * Order in a plan: the rescue, all KUBE_FREEZE, the streams, then KUBE_READ_ONLY to KUBE_READY in the order
 * above, DNS, and last all KUBE_UNFREEZE. KUBE_READ_ONLY to KUBE_READY wait for the freezes but not for the
 * streams. Adjacent steps of one kind do not depend on each other.
 */
#ifndef FARSHORE_CORE_PLAN_KUBE_H
#define FARSHORE_CORE_PLAN_KUBE_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/json_decode.h"
#include "farshore/core/plan_step.h"

#define KUBE_STEP_PREFIX "kube-"

/* Annotations of a paused Application: its former spec.syncPolicy.automated as JSON, and the verb that paused it. */
#define KUBE_PAUSED_POLICY "farshore/paused-automation"
#define KUBE_PAUSED_BY "farshore/paused-by"
/* The annotation that makes External Secrets refresh, and the name of the entry in a sync's `info`. */
#define KUBE_FORCE_SYNC "force-sync"
#define KUBE_SYNC_INFO "farshore-run"

/* A named value of every step: kubernetes.ready_timeout in milliseconds. */
#define KUBE_STEP_TIMEOUT "timeout_ms"

#define KUBE_STEP_NAME_BYTES 256

/* A step's body, decoded. */
struct kube_step {
    enum plan_kind kind;
    char api[64];      /* "apps/v1" */
    char resource[32]; /* "deployments" */
    char namespace[64];
    char name[KUBE_STEP_NAME_BYTES];
    int64_t replicas;                  /* KUBE_SCALE and KUBE_READY */
    char backup[KUBE_STEP_NAME_BYTES]; /* KUBE_RESTORE */
    struct json_span namespaces;       /* KUBE_RESTORE: array inside the body; empty span for all */
    char verb[16];                     /* KUBE_FREEZE: the value of KUBE_PAUSED_BY */
    bool is_optional;   /* in the former primary, so a failure does not block the DNS flip */
    int64_t timeout_ns; /* to reach the goal after the request is accepted */
};

/* Decode a step. False: its body is malformed, or a name in it could not be part of a URL. */
bool kube_step_read(const struct plan_step *step, struct kube_step *out);

/* Append the path of the step's object, for a GET. */
void kube_step_put_path(const struct kube_step *step, struct strbuf *out);

/* Values known only at run time that a request needs. */
struct kube_step_input {
    const char *resource_version; /* of the object as it was just read; NULL: no precondition */
    /* KUBE_FREEZE: spec.syncPolicy.automated. KUBE_UNFREEZE: what KUBE_PAUSED_POLICY holds; NULL only removes the
     * annotations, for an Application whose automation is on again. Both are JSON objects. */
    const char *policy;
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

/* Is the text a name that Kubernetes could have given an object or a namespace? */
bool kube_step_is_name(const char *text);

#endif
