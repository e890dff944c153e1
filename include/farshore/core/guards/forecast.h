/*
 * forecast.h - plan the failover as if the primary died now, and evaluate its guards, for `check`.
 *
 * The functions are pure.
 *
 * Source  docs/guide/check.md "Check readiness"
 */
#ifndef FARSHORE_CORE_FORECAST_H
#define FARSHORE_CORE_FORECAST_H

#include "farshore/core/plan/plan.h"

/* The region whose death is assumed; NULL if it does not respond, or the topology has no failover. */
const char *forecast_primary(const struct model *model);

/*
 * Store the plan's outcome in out->plan and in out's streams.
 *
 * facts    as for `plan failover`. The survey stands in for the free space if that was not queried.
 * request  of a failover, with assumes_death.
 * out      the survey, after ready_facts_settle().
 */
void forecast_make(const struct model *model, const struct plan_facts *facts,
                   const struct plan_request *request, struct ready_facts *out);

/* Turn the request into one for the standby's death. False if the standby has no mirrored origins. */
bool forecast_reverse_request(const struct model *model, struct plan_request *request);

/* After forecast_make(): store that plan's findings in out->reverse. The facts need no logins. */
void forecast_make_reverse(const struct model *model, const struct plan_facts *facts,
                           const struct plan_request *request, struct ready_facts *out);

#endif
