/*
 * config_kube.h - look-ups in the `kubernetes` section of a parsed configuration.
 */
#ifndef FARSHORE_CONFIG_CONFIG_KUBE_H
#define FARSHORE_CONFIG_CONFIG_KUBE_H

#include "farshore/config/config_types.h"

/* Without clusters, nothing about Kubernetes is opened, shown or planned. */
bool config_kube_is_used(const struct config *config);

/* The cluster of a region; NULL if it has none. */
const struct config_kube_cluster *config_kube_cluster(const struct config *config,
                                                      const char *region);

#define CONFIG_NAMESPACE_BYTES 64

/* The namespace of `kubernetes.nack`; "" if that is not set. */
void config_kube_nack_namespace(const struct config *config, char out[CONFIG_NAMESPACE_BYTES]);

/* The regions' clusters, then Argo CD's own, whose region is KUBE_HUB; NULL after the last. */
const struct config_kube_cluster *config_kube_cluster_at(const struct config *config, size_t at);

/* The cluster's `kubeconfig`, else the section's, as it is written; NULL if neither is given. */
const char *config_kube_kubeconfig(const struct config *config,
                                   const struct config_kube_cluster *cluster);

/* Do failover, switchover and failback include a step: freeze, restore, sync, scale or secrets? */
bool config_kube_has_step(const struct config *config, const char *step);

/* The `replicas` entry of a workload; -1 if it has none. */
int64_t config_kube_replicas(const struct config *config, const char *namespace, const char *name);

#endif
