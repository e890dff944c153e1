/*
 * kube_impl.h - what the Kubernetes views share.
 */
#ifndef FARSHORE_CORE_KUBE_IMPL_H
#define FARSHORE_CORE_KUBE_IMPL_H

#include "core/model/model_impl.h"
#include "farshore/core/views/view_kube.h"

/* The region whose summary is being built. */
struct kube_summary_ctx {
    const struct model *model;
    const struct kube_cluster_row *cluster;
    size_t region;
    struct kube_pair roles;
};

/* ---- kube_lists.c ---- */

/* Has the kind ever been listed completely, or found not to be installed? */
bool kube_is_listed(const struct kube_cluster_row *cluster, enum kube_kind kind);

/* Is the pair's primary the configured standby? */
bool kube_has_taken_over(const struct model *model, struct kube_pair pair);

/* ---- kube_gitops.c ---- */

/* The region under which the views show it: its destination, or else the cluster that lists it. */
size_t kube_shown_in(const struct model *model, const struct evt_kube_app *app);

/* ---- kube_unmatched.c ---- */

/* Names in the configuration that match nothing in either region, which are probably misspelled. */
struct kube_unmatched {
    int64_t count;
    char first[KUBE_FINDING_BYTES]; /* a finding about the first one */
};

/* Each finds none until all clusters have been listed. */
struct kube_unmatched kube_unmatched_workloads(const struct model *model);
struct kube_unmatched kube_unmatched_apps(const struct model *model);

/* ---- kube_compare.c ---- */

/* An object of one name in both regions; at least one side is not NULL. */
struct kube_match {
    const struct kube_ref *ref, *primary, *standby;
    bool is_known; /* both regions' lists are known, so NULL means absent */
};

bool kube_next_match(const struct model *model, struct kube_pair pair, enum kube_store store,
                     size_t *cursor, struct kube_match *out);

bool kube_app_is_synced(const struct evt_kube_app *app);
bool kube_app_is_healthy(const struct evt_kube_app *app);

/* How bad it is that the standby lacks an object: a failover that restores a backup creates it. */
enum severity kube_severity_of_missing(const struct model *model);

/* ---- kube_velero.c ---- */

/* Has the primary a good backup that is newer than the standby's, and old enough to have been synced? */
bool kube_is_backup_sync_overdue(const struct model *model);

struct kube_velero_view kube_read_velero(const struct kube_summary_ctx *ctx);

/* ---- kube_findings.c ---- */

/* Fill the findings, severities and summary of a view whose numbers are complete. */
void kube_evaluate(const struct model *model, struct kube_view *view);

#endif
