/*
 * standby_service.h - can a standby serve clients while the streams stay in the other region?
 *
 * In a super-cluster their writes cross the gateway. So DNS that points there is a detour, and no outage.
 */
#ifndef FARSHORE_CORE_STANDBY_SERVICE_H
#define FARSHORE_CORE_STANDBY_SERVICE_H

#include "core/model/model_impl.h"

/* Does `region` have the planned replicas of each workload of `other` ready? TRI_YES without Kubernetes. */
enum tri standby_has_workloads(const struct model *model, uint32_t region, uint32_t other);

/* Is the region OK, or DEGRADED with most of its servers responding? */
bool standby_is_up(const struct model *model, uint32_t region);

/* Are both regions up, and do this process's fresh write probes and lists show that `region` serves? */
enum tri standby_check(const struct model *model, uint32_t region);

/* The same, but where this process cannot know, a live observer decides. `region` may be any number. */
bool standby_serves(const struct model *model, uint32_t region);

/* True if a live observer has found that the region serves. */
bool standby_serves_by_observer(const struct model *model, uint32_t region);

#endif
