/*
 * identities.h - who may use a lab's Kubernetes clusters: tokens, kubeconfigs and RBAC.
 */
#ifndef FARSHORE_LAB_KUBE_IDENTITIES_H
#define FARSHORE_LAB_KUBE_IDENTITIES_H

#include "site.h"

/*
 * Create the sites' directories, a CA, new tokens, each site's own kubeconfig, and DIR/kubeconfig
 * with the contexts REGION-view, REGION-operate and REGION-admin.
 */
enum fs_status lab_kube_write_identities(const struct lab_layout *layout, struct err *err);

/* Apply what `farshore config rbac` prints for the lab's configuration. */
enum fs_status lab_kube_apply_rbac(const struct lab_kube_site *site, struct err *err);

#endif
