/*
 * clusters.h - the Kubernetes clusters of a lab, in the order in which `lab up` needs these calls.
 */
#ifndef FARSHORE_LAB_KUBE_CLUSTERS_H
#define FARSHORE_LAB_KUBE_CLUSTERS_H

#include "addon.h"

#define LAB_KUBE_PREPARED "prepared" /* this file is in a site's directory after its preparation */

/* Find the programs of the control plane and of layout->has_addon[]. */
enum fs_status lab_kube_find(struct lab_layout *layout, struct err *err);

/* Add the clusters' processes to a layout that has all of its other servers. */
void lab_kube_add_processes(struct lab_layout *layout);

/* The process of layout->nodes[node]; NULL for another server. */
const struct lab_kube_process *lab_kube_process_of(const struct lab_layout *layout, int node);

/* Write the credentials, and append the `kubernetes` section to DIR/farshore.yaml. */
enum fs_status lab_kube_write_files(const struct lab_layout *layout, struct err *err);

/* While the two tests return false, err says what is missing. */
bool lab_kube_api_is_ready(const struct lab_kube_site *site, struct err *err);
enum fs_status lab_kube_prepare(const struct lab_kube_site *site, struct err *err);
bool lab_kube_is_ready(const struct lab_kube_site *site, struct err *err);

#endif
