/*
 * rows_kube.h - the rows of Kubernetes clusters, and how to find them.
 */
#ifndef FARSHORE_CORE_ROWS_KUBE_H
#define FARSHORE_CORE_ROWS_KUBE_H

#include "rows.h"

/* One for each event type of an object, in the order of event.h. */
enum kube_store {
    KUBE_NODES,
    KUBE_WORKLOADS,
    KUBE_BACKUPS,
    KUBE_LOCATIONS,
    KUBE_APPS,
    KUBE_SECRETS,
    KUBE_GATEWAYS,
    KUBE_MANAGED,
    KUBE_SCHEDULES,
    KUBE_RESTORES,
    KUBE_SECRET_STORES,
    KUBE_STORES,
};

/* Bodies of one event type, which own their texts, in the order of kube_compare(). */
struct kube_objects {
    void *rows;
    uint32_t count, capacity;
};

struct kube_list_row {
    enum kube_kind kind;
    enum kube_list_state state; /* of this process's last attempt */
    char *detail;
    int64_t skipped;          /* by the feed */
    int64_t dropped;          /* by the model, at its limit */
    int64_t complete_mono_ns; /* NEVER */
    bool is_inherited;        /* another process completed it */
    bool accepts_inherited;   /* the handover that is arriving is the newest one */
    int64_t saved_at_ns;      /* UTC: when the last list that was handed over was made; 0 none */
};

struct kube_cluster_row {
    uint32_t region;
    enum kube_api_state api;
    char *context, *server, *version, *detail;
    int64_t rtt_ns;
    int64_t checked_mono_ns, response_mono_ns; /* NEVER */
    struct kube_list_row *lists;
    uint32_t list_count, list_capacity;
    struct kube_objects stores[KUBE_STORES];
};

struct kube_tables {
    struct evt_kube_config *config; /* one row if Kubernetes is configured, else none */
    uint32_t config_count, config_capacity;
    struct evt_kube_replicas *replicas;
    uint32_t replicas_count, replicas_capacity;
    struct kube_cluster_row *clusters;
    uint32_t cluster_count, cluster_capacity;
};

/* Each returns NULL if there is no such row. */
const struct kube_cluster_row *kube_cluster_of(const struct model *model, size_t region);
const struct kube_list_row *kube_list_of(const struct kube_cluster_row *cluster,
                                         enum kube_kind kind);
const struct evt_kube_replicas *kube_find_replicas(const struct model *model, const char *namespace,
                                                   const char *name);

/* KUBE_STORES for an unknown kind. */
enum kube_store kube_store_of(enum kube_kind kind);

/* Orders by namespace, name and kind. */
int kube_compare(const struct kube_ref *a, const struct kube_ref *b);

/* NULL beyond the last object, or without a cluster. */
const struct kube_ref *kube_object_at(const struct kube_cluster_row *cluster, enum kube_store store,
                                      size_t at);

/* The object, or NULL. *at becomes its position, or the position at which it belongs. */
const struct kube_ref *kube_search(const struct kube_cluster_row *cluster,
                                   const struct kube_ref *ref, uint32_t *at);

/* Is the name one of those in a list that is joined by blanks? */
bool kube_is_among(const char *name, const char *list);

/* The same for patterns, in which a star matches any text. The list may be NULL. */
bool kube_fits_any(const char *name, const char *patterns);

#define KUBE_WORD_BYTES 512

/* Take the next word from such a list, which may be NULL; false at its end. */
bool kube_next_word(const char **list, char out[KUBE_WORD_BYTES]);

/* Is this a usable interval or timeout? */
bool kube_is_duration(int64_t duration_ns);

/* A health check or a list that is older than this is overdue. Kubernetes must be configured. */
int64_t kube_fresh_ns(const struct model *model);

/* "API server is not ready" */
const char *kube_api_text(enum kube_api_state state);

#endif
