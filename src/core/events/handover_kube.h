/*
 * handover_kube.h - the Kubernetes part of a handover.
 */
#ifndef FARSHORE_CORE_HANDOVER_KUBE_H
#define FARSHORE_CORE_HANDOVER_KUBE_H

#include "farshore/core/events/handover.h"

/* Every list of workloads that was ever complete, and then the workloads, all marked as inherited. */
void hand_over_workloads(const struct model *model, const struct event_sink *out);

#endif
