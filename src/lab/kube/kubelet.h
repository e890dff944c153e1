/*
 * kubelet.h - the simulated nodes of a lab's cluster.
 */
#ifndef FARSHORE_LAB_KUBE_KUBELET_H
#define FARSHORE_LAB_KUBE_KUBELET_H

#include "site.h"

/* Do for the nodes REGION-node1 to -node3 what their kubelets would do, until a failure. */
enum fs_status lab_kubelet_run(const struct lab_kube_site *site, struct err *err);

#endif
