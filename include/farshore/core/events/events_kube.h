/*
 * events_kube.h - bodies of events about each region's Kubernetes cluster.
 *
 * A feed first posts EVT_KUBE_CONFIG, one EVT_KUBE_CLUSTER for each cluster and one EVT_KUBE_REPLICAS
 * for each configured count. In each polling round it then posts, for each cluster:
 *
 *   - EVT_KUBE_API, with the result of the health check;
 *   - an object's event only if the object is new, or a member differs from what the feed last posted;
 *   - EVT_KUBE_GONE for each object that is missing from a complete list, and never after a partial one;
 *   - one EVT_KUBE_LIST for each kind, after that kind's objects, covering all pages and namespaces.
 *
 * An unchanged list therefore costs one event, and an object is as old as the last complete list of its
 * kind. Times named _at_ns are the cluster's, in UTC; 0 means absent. Rules and lifetimes: event.h.
 */
#ifndef FARSHORE_CORE_EVENTS_KUBE_H
#define FARSHORE_CORE_EVENTS_KUBE_H

#include <stdint.h>

#include "farshore/core/formats/names.h"

#define KUBE_VERSION_BYTES 128 /* a resourceVersion */
#define KUBE_DEPLOYER_BYTES 512
#define KUBE_OBJECTS_MOST 50000 /* of one event type in one cluster */

/* Replaces a region's name where Argo CD has a cluster of its own. The model keeps that cluster's
 * Applications with the first region's objects. */
#define KUBE_HUB "argocd"

/* Recordings store the names of these three enumerations: only append to them. */
enum kube_kind {
    KUBE_NODE,                 /* EVT_KUBE_NODE */
    KUBE_DEPLOYMENT,           /* EVT_KUBE_WORKLOAD */
    KUBE_STATEFULSET,          /* EVT_KUBE_WORKLOAD */
    KUBE_BACKUP,               /* EVT_KUBE_BACKUP */
    KUBE_BACKUP_LOCATION,      /* EVT_KUBE_LOCATION */
    KUBE_APPLICATION,          /* EVT_KUBE_APP */
    KUBE_EXTERNAL_SECRET,      /* EVT_KUBE_SECRET */
    KUBE_GATEWAY,              /* EVT_KUBE_GATEWAY: Istio's */
    KUBE_NACK_STREAM,          /* EVT_KUBE_MANAGED: a Stream of jetstream.nats.io */
    KUBE_DNS_ENDPOINT,         /* EVT_KUBE_MANAGED: a DNSEndpoint of externaldns.k8s.io */
    KUBE_SCHEDULE,             /* EVT_KUBE_SCHEDULE: Velero's */
    KUBE_RESTORE,              /* EVT_KUBE_RESTORE */
    KUBE_SECRET_STORE,         /* EVT_KUBE_SECRET_STORE */
    KUBE_CLUSTER_SECRET_STORE, /* EVT_KUBE_SECRET_STORE */
    KUBE_ROLLOUT,              /* EVT_KUBE_WORKLOAD: Argo Rollouts' */
    KUBE_APPLICATION_SET,      /* EVT_KUBE_APP */
    KUBE_KUSTOMIZATION,        /* EVT_KUBE_APP: Flux's */
    KUBE_HELM_RELEASE,         /* EVT_KUBE_APP: Flux's */
    KUBE_HPA,                  /* EVT_KUBE_MANAGED */
    KUBE_SCALED_OBJECT,        /* EVT_KUBE_MANAGED: KEDA's */
    KUBE_NACK_CONSUMER,        /* EVT_KUBE_MANAGED */
    KUBE_NACK_KEY_VALUE,       /* EVT_KUBE_MANAGED */
    KUBE_NACK_OBJECT_STORE,    /* EVT_KUBE_MANAGED */
    KUBE_NACK_DEPLOYMENT,      /* EVT_KUBE_MANAGED: a Deployment in NACK's namespace */
    KUBE_API_GATEWAY,          /* EVT_KUBE_GATEWAY: the Gateway API's */
    KUBE_KINDS,
};

enum kube_api_state {
    KUBE_API_UNKNOWN,      /* not checked yet */
    KUBE_API_OK,           /* /readyz returned 200 */
    KUBE_API_NOT_READY,    /* the server responded with a failure, such as a failing etcd check */
    KUBE_API_UNAUTHORIZED, /* the server responded with 401 or 403 */
    KUBE_API_UNREACHABLE,  /* no response: refused, reset or timed out */
    KUBE_API_ERROR,        /* a local fault: kubeconfig, exec plugin, name lookup or certificate */
};

enum kube_list_state {
    KUBE_LIST_UNKNOWN,       /* not listed yet */
    KUBE_LIST_OK,            /* complete */
    KUBE_LIST_NOT_INSTALLED, /* the CRD is missing; the model removes the kind's objects */
    KUBE_LIST_FORBIDDEN,     /* 403 */
    KUBE_LIST_FAILED,        /* any other failure */
};

/* A kind's name is Kubernetes' own: "Deployment". */
extern const struct name_table names_kube_kind;
extern const struct name_table names_kube_api_state;
extern const struct name_table names_kube_list_state;

/* The settings that views need. Lists are joined by blanks; NULL is an empty list. */
struct evt_kube_config {
    int64_t interval_ns, timeout_ns;
    const char *namespaces;
    const char *velero_namespace;
    const char *velero_schedule; /* only its backups count; NULL: all do */
    int64_t velero_objective_ns; /* the greatest acceptable age of a backup; 0 none */
    const char *argocd_namespace;
    const char *argocd_applications;         /* only these count; NULL: all do */
    bool failover_restores, failover_scales; /* `steps` has restore; has scale */
    bool failover_freezes;
    bool has_hub;                    /* `argocd.context` is set */
    const char *argocd_destinations; /* each is "REGION=NAME" or "REGION=URL" */
    const char *nack;                /* NAMESPACE/NAME of NACK's Deployment; NULL none */
};

struct evt_kube_cluster {
    const char *region;
    const char *context; /* the read-only kubeconfig context */
    const char *server;  /* its URL; NULL until the kubeconfig has been read */
};

/* An entry of `kubernetes.replicas`. */
struct evt_kube_replicas {
    const char *namespace, *name;
    int64_t count;
};

struct evt_kube_api {
    const char *region;
    enum kube_api_state state;
    const char *version; /* "v1.31.2"; NULL leaves the known one */
    int64_t rtt_ns;      /* -1 without a response */
    const char *detail;  /* why it is not OK; NULL */
};

struct evt_kube_list {
    const char *region;
    enum kube_kind kind;
    enum kube_list_state state;
    int64_t skipped;    /* objects that the feed could not decode or keep */
    const char *detail; /* why it is not OK; NULL */
    bool is_inherited;  /* only in a handover: another process completed the list */
    int64_t age_ns;     /* the age of the listed state */
};

/* Identifies an object. It is the first member of every object's event. */
struct kube_ref {
    const char *region;
    enum kube_kind kind;
    const char *namespace; /* NULL for a Node or ClusterSecretStore */
    const char *name;
};

struct evt_kube_gone {
    struct kube_ref ref;
};

struct evt_kube_node {
    struct kube_ref ref;
    bool is_ready, is_unschedulable;
    const char *zone;   /* NULL none */
    const char *reason; /* of a Ready condition that is not True; NULL */
};

/*
 * A `deployer` or `owner` names the GitOps object that declares an object: "Application/NAME",
 * "ApplicationSet/NAME", "Kustomization/NAMESPACE/NAME" or "HelmRelease/NAMESPACE/NAME".
 */

/* A Deployment, StatefulSet or Rollout. */
struct evt_kube_workload {
    struct kube_ref ref;
    int64_t replicas;        /* spec.replicas */
    int64_t ready;           /* status.readyReplicas */
    const char *images;      /* of its containers, in their order, joined by blanks */
    const char *application; /* the Application that may track it: Helm sets the same label */
    const char *problem;     /* "ProgressDeadlineExceeded"; NULL none */
    bool is_inherited;       /* only in a handover: another process saw it */
    const char *deployer;    /* NULL unless a mark of Argo CD or Flux proves it */
    const char *controller;  /* an operator that owns it or its replicas; NULL none */
    bool omits_replicas;     /* the manifest that was last applied has no replicas */
};

struct evt_kube_backup {
    struct kube_ref ref;
    const char *phase;    /* only "Completed" is a good backup; NULL none yet */
    const char *schedule; /* the label velero.io/schedule-name; NULL none */
    const char *location; /* spec.storageLocation */
    int64_t started_at_ns, completed_at_ns, expires_at_ns;
    int64_t errors;
    const char *included, *excluded; /* patterns of namespaces; NULL includes all, excludes none */
    bool is_filtered;                /* by labels or by resource types */
};

/* A BackupStorageLocation. */
struct evt_kube_location {
    struct kube_ref ref;
    const char *phase; /* "Available", "Unavailable"; NULL none yet */
    bool is_default, is_read_only;
    int64_t synced_at_ns;
    const char *message; /* NULL none */
};

/* An Argo CD Application or ApplicationSet, or a Flux Kustomization or HelmRelease. */
struct evt_kube_app {
    struct kube_ref ref;
    const char *sync;             /* "Synced", "OutOfSync", "Unknown"; NULL none yet */
    const char *health;           /* "Healthy", "Progressing", "Degraded", ...; NULL none yet */
    const char *revision;         /* several are joined by blanks; NULL none yet */
    const char *operation;        /* status.operationState.phase; NULL none */
    const char *target_namespace; /* spec.destination.namespace; NULL none */
    const char *owner;            /* "ApplicationSet/shop", which would undo a change; NULL none */
    /* An ApplicationSet is automated while it would restore its Applications' sync policy. */
    bool is_automated, self_heals, prunes;
    bool ignores_replicas;   /* a sync leaves the replicas of `ignored` alone */
    bool is_paused;          /* it has the annotation in which `freeze` saves the sync policy */
    const char *destination; /* the cluster's name or URL; NULL: the one that it is in */
    const char *ignored;     /* patterns of KIND/NAMESPACE/NAME; NULL: all workloads */
    bool rewrites;           /* it syncs by replacing, or by server-side apply */
};

/* An ExternalSecret. The Secret that it writes is never read. */
struct evt_kube_secret {
    struct kube_ref ref;
    bool is_ready;
    const char *reason;          /* of the Ready condition: "SecretSyncedError"; NULL none */
    const char *store;           /* spec.secretStoreRef.name; NULL none */
    int64_t refreshed_at_ns;     /* status.refreshTime */
    int64_t refresh_interval_ns; /* 0: it is not refreshed periodically */
};

struct evt_kube_gateway {
    struct kube_ref ref;
    const char *hosts; /* of all its servers, joined by blanks */
    const char *ports; /* "443/HTTPS", joined by blanks */
};

/* An object from which a controller keeps a stream, DNS records or replicas as they are declared. */
struct evt_kube_managed {
    struct kube_ref ref;
    const char *
        targets; /* the stream's name, DNS names joined by blanks, "Deployment/api", or a Deployment's images */
    bool is_passive; /* an HPA that KEDA owns; NACK's spec.preventUpdate, which still creates */
    const char *deployer;  /* NULL none */
    int64_t least, most;   /* an autoscaler's limits; a Deployment's replicas */
    bool is_pinned;        /* KEDA is paused, at `most` replicas */
    bool is_paused;        /* it has the annotation in which farshore saves its settings */
    bool has_keda_pause;   /* one of KEDA's annotations keeps it from scaling up */
    bool has_saved_pause;  /* farshore has lifted that pause, and saved it in KUBE_SAVED_PAUSE */
    int64_t unpinned_most; /* a ScaledObject's maximum without its pause; 0 unknown */
};

struct evt_kube_schedule {
    struct kube_ref ref;
    const char *phase; /* "Enabled", "FailedValidation"; NULL none yet */
    const char *cron;
    bool is_paused;
    int64_t last_backup_at_ns;
};

struct evt_kube_restore {
    struct kube_ref ref;
    const char *phase; /* NULL none yet */
    const char *backup;
    int64_t errors;
    int64_t completed_at_ns;
};

/* A SecretStore or ClusterSecretStore. */
struct evt_kube_secret_store {
    struct kube_ref ref;
    bool is_ready;
    const char *reason; /* of the Ready condition; NULL none */
};

#endif
