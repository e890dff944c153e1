/*
 * view_kube.h - both regions' Kubernetes clusters, side by side.
 *
 * Objects are returned as the bodies of their last events (events_kube.h). They and all other texts are
 * borrowed until the model's next event. An object is as old, and as trustworthy, as its kind's list.
 *
 * "Primary" and "standby" are the present roles: they are swapped once the streams have failed over or
 * been switched over. A `region` is an index below view_regions().
 */
#ifndef FARSHORE_CORE_VIEW_KUBE_H
#define FARSHORE_CORE_VIEW_KUBE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/model/model.h"

#define KUBE_NO_REGION SIZE_MAX
#define KUBE_TEXT_BYTES 160
#define KUBE_FINDING_BYTES 576 /* holds a whole error message */

/* A successful health check's detail begins with this if two regions have one API server. */
#define KUBE_SAME_SERVER "same API server as region "

/* The settings; NULL if Kubernetes is not configured, and then nothing about it is shown. */
const struct evt_kube_config *view_kube_config(const struct model *model);

/* Two regions to compare. A side may be KUBE_NO_REGION, or a region without a cluster. */
struct kube_pair {
    size_t primary, standby;
};

/* The present roles. A plan may pass any other pair to the functions below. */
struct kube_pair view_kube_roles(const struct model *model);

const char *view_kube_region_name(const struct model *model, size_t region);

/* Is it the primary of the configuration, whatever its present role? */
bool view_kube_is_configured_primary(const struct model *model, size_t region);

/* The region of this name, if it has a cluster; else KUBE_NO_REGION. */
size_t view_kube_region(const struct model *model, const char *name);

/* Has each cluster had its health check and an attempt to list each kind? True without clusters. */
bool view_kube_is_polled(const struct model *model);

/* ---- lists and objects ---- */

struct kube_list_view {
    enum kube_list_state state; /* of the last attempt */
    /* UNKNOWN: never complete. STALE: the last attempt failed, or is overdue. LAST_KNOWN: inherited. */
    enum trust trust;
    int64_t age_ns;     /* of the last complete list; -1 never */
    int64_t skipped;    /* objects that are missing from the model */
    const char *detail; /* NULL none */
};

struct kube_list_view view_kube_list(const struct model *model, size_t region, enum kube_kind kind);

/*
 * Iterate over a region's objects of one kind, ordered by namespace and name. *cursor starts at 0.
 * Returns the first member of the kind's event body, which the caller may cast; NULL at the end.
 */
const struct kube_ref *view_kube_next(const struct model *model, size_t region, enum kube_kind kind,
                                      size_t *cursor);

/* One object; NULL if it is not known. */
const struct kube_ref *view_kube_find(const struct model *model, size_t region, enum kube_kind kind,
                                      const char *namespace, const char *name);

bool kube_is_workload(enum kube_kind kind);
bool kube_is_flux(enum kube_kind kind);
bool kube_is_autoscaler(enum kube_kind kind);
bool kube_is_nack_object(enum kube_kind kind); /* Stream, Consumer, KeyValue or ObjectStore */

/* ---- who deploys what: Argo CD and Flux, in whichever cluster they run ---- */

/* Iterate over the GitOps objects of all clusters. *cursor starts at 0; NULL at the end. */
const struct evt_kube_app *view_kube_next_gitops(const struct model *model, size_t *cursor);

/* Does `argocd.applications` select it? It restricts only Applications. */
bool view_kube_is_selected(const struct model *model, const struct evt_kube_app *app);

/* The region whose cluster has the object, or KUBE_HUB. */
const char *view_kube_host(const struct model *model, const struct evt_kube_app *app);

/* The region that it deploys to; KUBE_NO_REGION if its destination is no known region's. */
size_t view_kube_destination(const struct model *model, const struct evt_kube_app *app);

/* Turn a `deployer` (events_kube.h) into a reference without a region, whose texts are in `room`. */
bool kube_parse_deployer(const char *deployer, const char *argocd_namespace,
                         char room[KUBE_DEPLOYER_BYTES], struct kube_ref *out);

/* What a `deployer` text of an object in this region names; NULL if it is not listed. */
const struct evt_kube_app *view_kube_deployer(const struct model *model, size_t region,
                                              const char *deployer);
const struct evt_kube_app *view_kube_workload_deployer(const struct model *model, size_t region,
                                                       const struct evt_kube_workload *workload);

/* What its `owner` names; NULL if it has none, or that is not listed. */
const struct evt_kube_app *view_kube_owner(const struct model *model,
                                           const struct evt_kube_app *app);

/* Would a sync of the app reset the workload's replicas? */
bool kube_sync_resets(const struct evt_kube_app *app, const struct evt_kube_workload *workload);

/* The first namespace of `kubernetes.namespaces` that the backup leaves out; false if none. */
bool view_kube_backup_lacks(const struct model *model, const struct evt_kube_backup *backup,
                            char out[KUBE_TEXT_BYTES]);

/* ---- comparisons: *cursor starts at 0; ordered by namespace and name; false at the end ---- */

/* The first that applies. */
enum kube_workload_state {
    KUBE_WORKLOAD_UNKNOWN,      /* one side has never been listed */
    KUBE_WORKLOAD_MISSING,      /* only the primary has it */
    KUBE_WORKLOAD_STANDBY_ONLY, /* only the standby has it */
    KUBE_WORKLOAD_OTHER_IMAGE,
    KUBE_WORKLOAD_NOT_READY,   /* the standby has fewer ready replicas than its own spec asks for */
    KUBE_WORKLOAD_SCALED_DOWN, /* the standby has fewer replicas than planned, which is normal */
    KUBE_WORKLOAD_READY,
};

extern const struct name_table names_kube_workload_state;

struct kube_workload_view {
    const struct kube_ref *ref;                        /* of either side */
    const struct evt_kube_workload *primary, *standby; /* NULL: absent, or never listed */
    enum kube_workload_state state;
    enum severity severity;
    int64_t planned; /* its `replicas` entry, else the primary's count; -1 unknown */
    bool is_planned_by_config;
    int64_t to_start; /* replicas that a failover would add in the standby */
    bool has_other_image;
    /*
     * Replicas that the primary lacks: against the `replicas` entry, or, once the configured standby
     * has taken over, against the former primary's count.
     */
    int64_t primary_lacks;
    /* The automated Application or Flux object that would undo a scale in the standby; NULL none. */
    const struct evt_kube_app *undone_by;
};

bool view_kube_next_workload(const struct model *model, struct kube_pair pair, size_t *cursor,
                             struct kube_workload_view *out);

/* Flux's objects, and the Applications that `argocd.applications` selects, by their destination. */
struct kube_app_view {
    const struct kube_ref *ref;
    const struct evt_kube_app *primary, *standby; /* NULL: absent, or never listed */
    enum tri is_same_revision;
    enum severity severity;
};

bool view_kube_next_app(const struct model *model, struct kube_pair pair, size_t *cursor,
                        struct kube_app_view *out);

struct kube_secret_side {
    const struct evt_kube_secret *secret; /* NULL: absent, or never listed */
    int64_t refresh_age_ns;               /* -1 never refreshed */
    bool is_stale;  /* when it was listed, it had missed two refresh intervals */
    bool is_behind; /* the other region refreshed later, by more than this side's interval allows */
};

struct kube_secret_view {
    const struct kube_ref *ref;
    struct kube_secret_side primary, standby;
    enum severity severity;
};

bool view_kube_next_secret(const struct model *model, struct kube_pair pair, size_t *cursor,
                           struct kube_secret_view *out);

/* ---- controllers that would undo a step ---- */

enum kube_controller {
    KUBE_CONTROLLER_ARGOCD,       /* an automated sync undoes a scale */
    KUBE_CONTROLLER_EXTERNAL_DNS, /* undoes a DNS flip */
    KUBE_CONTROLLER_NACK,         /* undoes a fence or a promotion */
    KUBE_CONTROLLER_FLUX,         /* undoes a scale */
    KUBE_CONTROLLER_AUTOSCALER,   /* an HPA or KEDA lowers the replicas of an idle workload */
    KUBE_CONTROLLER_UNKNOWN,      /* owns a workload, and may do anything */
    KUBE_CONTROLLERS,
};

extern const struct name_table names_kube_controller;

struct kube_controller_view {
    enum kube_controller controller;
    const struct kube_ref *ref; /* the object in which it was found */
    const char *targets;        /* what it manages, joined by blanks; NULL unknown */
    const char *undoes;         /* "a scale" */
};

bool view_kube_next_controller(const struct model *model, size_t region, size_t *cursor,
                               struct kube_controller_view *out);

/* The least trustworthy of the lists in which a controller can show, and its kind. */
struct kube_list_view view_kube_controller_list(const struct model *model, size_t region,
                                                enum kube_kind *kind);

/* The HPA or ScaledObject that sets a workload's replicas in the region; NULL none. */
const struct evt_kube_managed *view_kube_autoscaler(const struct model *model, size_t region,
                                                    const struct kube_ref *workload);

/* The Deployment that `kubernetes.nack` names; NULL if it names none, or that is not listed. */
const struct evt_kube_managed *view_kube_nack(const struct model *model, size_t region);

/* ---- a region's summary: each part's numbers mean something only if its list's trust is not UNKNOWN ---- */

/* What is wrong with a part, or worth knowing about it. */
struct kube_finding {
    enum severity severity;
    char text[KUBE_FINDING_BYTES]; /* "" nothing */
};

enum kube_part {
    KUBE_PART_API,
    KUBE_PART_NODES,
    KUBE_PART_WORKLOADS,
    KUBE_PART_VELERO,
    KUBE_PART_ARGOCD,
    KUBE_PART_SECRETS,
    KUBE_PART_GATEWAYS,
    KUBE_PARTS,
};

extern const struct name_table names_kube_part; /* "external_secrets" */

struct kube_api_view {
    enum kube_api_state state;
    enum trust trust;             /* STALE: the health check is overdue */
    int64_t age_ns;               /* of the last health check; -1 never */
    int64_t response_age_ns;      /* of the last response; -1 never */
    int64_t rtt_ns;               /* -1 unknown */
    const char *version, *detail; /* NULL none */
    bool is_shared;               /* another region's context names the same API server */
    enum severity severity;
};

struct kube_nodes_view {
    struct kube_list_view list;
    int64_t ready, of, unschedulable;
    enum severity severity;
};

struct kube_workloads_view {
    struct kube_list_view list; /* the worst of the workloads' lists */
    int64_t ready,
        of; /* workloads with all replicas of their spec ready, which may be 0 unless `stopped` */
    int64_t pods_ready, pods;
    /* The standby against the primary, the same in both regions' views; -1 unknown. */
    int64_t missing_in_standby, other_image, scaled_down, to_start;
    /* Only in the primary's view: workloads with primary_lacks that are absent, at 0, or above 0. */
    int64_t absent, stopped, below_plan;
    int64_t unmatched; /* only in the standby's view: configured names that neither region has */
    int64_t suspended, held; /* Flux objects and autoscalers that farshore has changed */
    bool is_nack_stopped;    /* by farshore */
    bool hides_rollouts;     /* listing them is forbidden */
    enum severity severity;
};

struct kube_velero_view {
    struct kube_list_view list;              /* of backups */
    const struct evt_kube_backup *last_good; /* the newest unexpired Completed one; NULL none */
    int64_t last_good_age_ns;                /* since it started; -1 none */
    int64_t objective_ns;                    /* 0 none */
    const struct evt_kube_backup *failed;    /* a failed backup that is newer; NULL none */
    /* That of last_good, else the default one, else the first; NULL none. */
    const struct evt_kube_location *location;
    const struct evt_kube_schedule *stopped; /* a paused or invalid Schedule; NULL none */
    enum tri is_seen_by_standby; /* the primary's last good backup; the same in both views */
    enum severity severity;
};

struct kube_argocd_view {
    struct kube_list_view list;
    int64_t synced, healthy, of;
    int64_t self_healing, paused;
    int64_t unmatched;         /* as for workloads */
    enum tri is_same_revision; /* of all Applications; the same in both views */
    enum severity severity;
};

struct kube_secrets_view {
    struct kube_list_view list;
    int64_t ready, stale, behind, of;
    int64_t stores_not_ready;
    int64_t missing; /* the standby lacks the primary's, or a new primary the former one's */
    enum severity severity;
};

struct kube_gateways_view {
    struct kube_list_view list;
    int64_t of;
    int64_t missing; /* as for ExternalSecrets */
    enum severity severity;
};

struct kube_view {
    const char *region, *context;
    enum region_role role;
    struct kube_api_view api;
    struct kube_nodes_view nodes;
    struct kube_workloads_view workloads;
    struct kube_velero_view velero;
    struct kube_argocd_view argocd;
    struct kube_secrets_view secrets;
    struct kube_gateways_view gateways;
    struct kube_finding findings[KUBE_PARTS]; /* the worst one of each part */
    int64_t age_ns;   /* of the oldest list that has ever been complete; -1 none */
    enum trust trust; /* of the nodes and workloads */
    enum severity severity;
    /* The worst finding, or else the counts; most important first, so that it may be cut. */
    char summary[KUBE_TEXT_BYTES];
};

/* False if the region has no cluster. Takes time in proportion to the number of objects. */
bool view_kube(const struct model *model, size_t region, struct kube_view *out);

#endif
