/*
 * kube_connect.h - opens the Kubernetes client of a region, as the configuration describes it.
 */
#ifndef FARSHORE_CONNECT_KUBE_CONNECT_H
#define FARSHORE_CONNECT_KUBE_CONNECT_H

#include "config/config.h"
#include "farshore/net/kube.h"

enum kube_identity {
    KUBE_IDENTITY_VIEW,     /* `context`: read-only */
    KUBE_IDENTITY_OPERATOR, /* `operate_context`: only for plans and armed runs */
};

/*
 * Open a client, to be given to kube_close(). This reads files, and sends no request.
 *
 * Returns  as kube_open(); also ST_NOT_FOUND if the region has no cluster or no `operate_context`.
 *          err names the key of the configuration, but not the region.
 */
enum fs_status kube_connect(struct kube_client **out, const struct config *config,
                            const char *region, enum kube_identity identity, struct err *err);

#endif
