/*
 * kube_connect.h - opens the Kubernetes client of a region, as the configuration describes it.
 */
#ifndef FARSHORE_CONNECT_KUBE_CONNECT_H
#define FARSHORE_CONNECT_KUBE_CONNECT_H

#include "farshore/config/config.h"
#include "farshore/core/plan/plan_kube.h"
#include "farshore/net/kube.h"

enum kube_identity {
    KUBE_IDENTITY_VIEW,     /* `context`: read-only */
    KUBE_IDENTITY_OPERATOR, /* `operate_context`: only for plans and armed runs */
};

/*
 * Open a client, to be given to kube_close(). This reads files, and sends no request.
 *
 * Returns  as kube_open(); also ST_NOT_FOUND if the region has no cluster or no `operate_context`;
 *          ST_REFUSED if the kubeconfig shows that the operator's context is of another region's cluster,
 *          or that two regions are one cluster.
 *          err names the key of the configuration, but not the region.
 */
enum fs_status kube_connect(struct kube_client **out, const struct config *config,
                            const char *region, enum kube_identity identity, struct err *err);

/*
 * Is the cluster of a region's read-only client also that of another region with the same URL? Unless the
 * kubeconfig settles that, both clusters are asked for a UID, blocking until until_ns at most. With 0,
 * nothing is sent.
 *
 * other    set to that region, unless the result is ST_OK; may be NULL.
 * Returns  ST_OK; ST_REFUSED for one cluster; ST_AGAIN if it is unknown.
 */
enum fs_status kube_check_distinct(const struct config *config, const char *region,
                                   struct kube_client *view, int64_t until_ns, const char **other,
                                   struct err *err);

/* Objects whose UIDs can show that the operator's and the read-only context reach one cluster. */
#define KUBE_EVIDENCE_MOST 8

struct kube_evidence {
    const struct plan_step *steps[KUBE_EVIDENCE_MOST];
    size_t count;
};

/* Add the step, if there is room and it is a Kubernetes step of the region whose object may exist. */
void kube_evidence_add(struct kube_evidence *evidence, const struct plan_step *step,
                       const char *region);

/*
 * Check that the operator's context reaches the cluster of the region's read-only context, and not that of
 * another region. A URL that only this region has proves it without a request. Otherwise the identities
 * read the steps' objects and compare a UID, blocking until until_ns at most.
 *
 * Returns ST_OK; ST_REFUSED for another cluster; ST_AGAIN if it is unknown.
 */
enum fs_status kube_check_same(const struct config *config, const char *region,
                               struct kube_client *operator_client,
                               const struct kube_evidence *evidence, int64_t until_ns,
                               struct err *err);

#endif
