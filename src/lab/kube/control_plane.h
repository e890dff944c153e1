/*
 * control_plane.h - the processes that every Kubernetes cluster of a lab has.
 */
#ifndef FARSHORE_LAB_KUBE_CONTROL_PLANE_H
#define FARSHORE_LAB_KUBE_CONTROL_PLANE_H

#include "addon.h"

#define LAB_KUBE_TOKENS "tokens.csv" /* in a site's directory */

/* etcd, the API server, the controller manager, the scheduler, the nodes; ends with a NULL name. */
extern const struct lab_kube_process lab_kube_control_plane[];

#endif
