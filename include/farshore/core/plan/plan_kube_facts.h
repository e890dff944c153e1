/*
 * plan_kube_facts.h - the Kubernetes part of a plan, and the results of dry runs of its requests.
 *
 * Actions are chosen from the model, which is filled through the read-only context. The operator's
 * context adds only access reviews and dry runs (struct kube_facts); the plan is then rebuilt.
 */
#ifndef FARSHORE_CORE_PLAN_KUBE_FACTS_H
#define FARSHORE_CORE_PLAN_KUBE_FACTS_H

#include "farshore/core/plan/plan.h"
#include "farshore/core/plan/plan_kube.h"

/* ---- the Kubernetes part of a plan; the plan owns all strings ---- */

/* One action on one object. */
struct kube_action {
    struct plan_step step;
    const char *object; /* "shop/api"; for a restore, the backup's name */
    const char *change; /* for display, e.g. "1 -> 3 replicas" */
    bool is_left_out;   /* its cluster cannot be used, so it is no step of the plan */
    bool is_new;        /* an earlier step creates the object, so it can have no dry run */
};

/* Problems found while planning, which the Kubernetes guards report. */
enum kube_issue {
    KUBE_ISSUE_NOT_LISTED,
    KUBE_ISSUE_MISSING,
    KUBE_ISSUE_OTHER_IMAGE,
    KUBE_ISSUE_NO_COUNT,
    KUBE_ISSUE_NO_BASELINE,
    KUBE_ISSUE_NO_BACKUP,
    KUBE_ISSUE_OLD_BACKUP,
    KUBE_ISSUE_NEWER_BACKUP,
    KUBE_ISSUE_LOCATION,
    KUBE_ISSUE_SYNCING,
    KUBE_ISSUE_SELF_HEAL,
    KUBE_ISSUE_SHRINKS,
    KUBE_ISSUE_OWNED,
    KUBE_ISSUE_OUT_OF_REACH,
    KUBE_ISSUE_UNKNOWN_CONTROLLER,
    KUBE_ISSUE_AUTOSCALER,
    KUBE_ISSUE_KEDA_PAUSE,
    KUBE_ISSUE_PARTIAL_BACKUP,
    KUBE_ISSUE_SECRET_NOT_READY,
    KUBE_ISSUES,
};

struct kube_note {
    enum kube_issue issue;
    const char *region;
    const char *text; /* the object, and its details */
};

struct kube_side {
    const char *region;   /* NULL if the plan does not involve this side */
    const char *unusable; /* why this cluster cannot be changed; NULL if it can */
    bool is_unresponsive; /* unusable because its API server does not respond */
    bool has_cluster;
};

struct kube_plan {
    const char *operands;        /* the requested objects, shell-quoted; "" for all */
    unsigned steps;              /* the requested KUBE_DO_* flags */
    struct kube_side target;     /* the region that traffic moves to */
    struct kube_side former;     /* the region that traffic leaves, or the other region */
    struct kube_side hub;        /* Argo CD's own cluster */
    struct kube_action *actions; /* in the order of their steps */
    struct kube_note *notes;
    uint32_t action_count, action_capacity, note_count, note_capacity;
    uint32_t object_count; /* the number in the confirmation phrase of a Kubernetes verb */
    const char *backup;    /* the backup to restore, or NULL */
    int64_t backup_age_ns; /* since it started; -1 if unknown */
    bool was_restored;     /* an earlier run's Restore of it exists, and has not failed */
    bool is_unfinished;    /* a workload or a secret of the target is not ready */
    const char
        *paused; /* what deploys to the target, was already paused and stays paused, or NULL */
};

/* Count the actions of this kind that are not left out. */
uint32_t kube_plan_count(const struct plan *plan, enum plan_kind kind);

/* Does the plan stop NACK in this region before it changes a stream? */
bool kube_plan_stops_nack(const struct plan *plan, const char *region);

/* Append the objects that these steps leave paused, and how to resume them. False if none. */
bool kube_put_left_paused(const struct plan_step *steps, size_t count, struct strbuf *out);

/* True if planning should keep waiting for a cluster's first report. The wait is short for an
 * unresponsive cluster in the region that is being failed over. */
bool kube_plan_is_pending(const struct model *model, const struct plan *plan, int64_t waited_ns);

/* ---- results of probes with the operator's context ---- */

#define KUBE_PROBES_MOST 64
#define KUBE_PROBE_ID_BYTES 512
#define KUBE_PROBE_TEXT_BYTES 384

/* The access review and the dry run of one action. TRI_UNKNOWN: there is no result. */
struct kube_probe {
    char id[KUBE_PROBE_ID_BYTES]; /* of the step */
    enum tri is_allowed;          /* TRI_NO also if the operator's context cannot be used at all */
    enum tri is_accepted;
    char text[KUBE_PROBE_TEXT_BYTES]; /* why is_allowed or is_accepted is not TRI_YES */
    bool was_paused_by_move;  /* KUBE_UNFREEZE: paused by a failover, switchover or failback */
    bool is_wrong_cluster;    /* is_allowed is TRI_NO because the context reaches another cluster */
    bool was_restored;        /* KUBE_RESTORE: as in struct kube_plan */
    unsigned failed_restores; /* KUBE_RESTORE: failed attempts, each of which used up a name */
};

/* In a large plan only a sample of the actions is probed, from each kind, region and namespace. */
struct kube_facts {
    struct kube_probe probes[KUBE_PROBES_MOST];
    size_t count;
    /* Why an operator's context may not reach its region's cluster; "" if verified. */
    char unverified[KUBE_PROBE_TEXT_BYTES];
    int64_t read_mono_ns;
};

/* The probe of the step with this id, or NULL if it was not probed. facts may be NULL. */
const struct kube_probe *kube_find_probe(const struct kube_facts *facts, const char *id);

/* The name of a backup's Restore. It is the same in every plan until an attempt has failed. */
void kube_restore_name(const char *backup, unsigned failed, char out[KUBE_STEP_NAME_BYTES]);

#endif
