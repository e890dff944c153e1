/*
 * kube_overview.h - could the standby's Kubernetes cluster take the users, and each cluster's state as text.
 *
 * The console, the wallboard, `--plain` and the exports all show these texts. A text is a list of clauses
 * joined by ", ", the most important first, so that a narrow screen may drop the last ones.
 * Pointers are borrowed until the model's next event.
 */
#ifndef FARSHORE_CORE_KUBE_OVERVIEW_H
#define FARSHORE_CORE_KUBE_OVERVIEW_H

#include "farshore/core/views/view_kube.h"

#define KUBE_REASONS_BYTES 400

/* If several apply, the first one is used. */
enum kube_readiness {
    KUBE_STANDBY_UNKNOWN,       /* its data is missing or stale */
    KUBE_STANDBY_NOT_READY,     /* something that users need is missing or failing */
    KUBE_STANDBY_AT_RISK,       /* it differs from the primary, or something could not be checked */
    KUBE_STANDBY_NEEDS_RESTORE, /* the restore step of a failover has to create what is missing */
    KUBE_STANDBY_NEEDS_SCALE,   /* a failover has only to start pods */
    KUBE_STANDBY_READY,
};

extern const struct name_table names_kube_readiness;

enum kube_side {
    KUBE_PRIMARY,
    KUBE_STANDBY,
    KUBE_SIDES,
};

struct kube_overview {
    struct kube_pair pair;
    size_t region[KUBE_SIDES];    /* the regions of `pair`, indexed by side */
    const char *name[KUBE_SIDES]; /* region names; NULL if there is no such region */
    bool has_cluster[KUBE_SIDES];
    struct kube_view cluster[KUBE_SIDES]; /* zeroed without a cluster */
    enum kube_readiness readiness;        /* of the standby */
    enum severity severity;
    char reasons[KUBE_REASONS_BYTES]; /* never empty */
};

/* False if Kubernetes is not configured. Takes time in proportion to the number of objects. */
bool kube_overview_read(const struct model *model, struct kube_overview *out);

/* True if the workload should have pods but none is ready. False for NULL. */
bool kube_is_down(const struct evt_kube_workload *workload);

/* The parts of view_kube.h, and the controllers. */
enum kube_topic {
    KUBE_TOPIC_API,
    KUBE_TOPIC_NODES,
    KUBE_TOPIC_WORKLOADS,
    KUBE_TOPIC_VELERO,
    KUBE_TOPIC_ARGOCD,
    KUBE_TOPIC_SECRETS,
    KUBE_TOPIC_GATEWAYS,
    KUBE_TOPIC_CONTROLLERS,
    KUBE_TOPICS,
};

/* Headings: "API server", "Nodes". */
extern const struct name_table names_kube_topic;

struct kube_topic_view {
    char text[KUBE_TEXT_BYTES];
    enum severity severity;
    bool is_stale;  /* the text is the last known state */
    bool is_absent; /* not installed, or there is no cluster */
    int64_t age_ns; /* -1 never read */
};

void kube_topic_read_api(const struct kube_api_view *api, struct kube_topic_view *topic);
void kube_topics_read(const struct model *model, const struct kube_overview *overview,
                      enum kube_side side, struct kube_topic_view out[KUBE_TOPICS]);

#endif
