/*
 * samples.h - the workloads of a lab's clusters: at full size in the primary, scaled down in the standby.
 */
#ifndef FARSHORE_LAB_KUBE_SAMPLES_H
#define FARSHORE_LAB_KUBE_SAMPLES_H

#include "site.h"

/* Append a region's workloads as YAML documents, without their namespace object. */
void lab_kube_put_workloads(struct strbuf *out, int region);

/* Create the namespace and the workloads. */
enum fs_status lab_kube_create_samples(const struct lab_kube_site *site, struct err *err);

/* Are all their replicas ready? If not, err says what is missing. */
bool lab_kube_samples_are_ready(const struct lab_kube_site *site, struct err *err);

#endif
