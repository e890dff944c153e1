/*
 * kube_log.h - the event log's lines about Kubernetes objects.
 */
#ifndef FARSHORE_CORE_KUBE_LOG_H
#define FARSHORE_CORE_KUBE_LOG_H

#include "core/model/model_impl.h"

/*
 * Log a change of an object if it matters to a failover. Call it before the model changes.
 * before is NULL for a new object, and after for a deleted one.
 */
void kube_log_change(struct model *model, const struct kube_list_row *list,
                     const struct kube_ref *before, const struct kube_ref *after);

#endif
