/*
 * drill_kube.h - the lab's Kubernetes clusters, for the drills that move workloads.
 */
#ifndef FARSHORE_DRILL_DRILL_KUBE_H
#define FARSHORE_DRILL_DRILL_KUBE_H

#include "farshore/drill/drill.h"

/* Wait until the region's API server has reported, after this call, that all its pods are Ready. */
enum fs_status drill_kube_await_pods(struct drill *drill, const char *region, struct err *err);

/* When the last run saw the last of its workloads Ready, in UTC. Fails if it waited for none. */
enum fs_status drill_kube_read_ready_time(const struct drill *drill, int64_t *at_ns,
                                          struct err *err);

#endif
