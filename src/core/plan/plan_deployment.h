/*
 * plan_deployment.h - tie a plan to the deployment for which it was made.
 */
#ifndef FARSHORE_CORE_PLAN_DEPLOYMENT_H
#define FARSHORE_CORE_PLAN_DEPLOYMENT_H

#include "core/plan/plan_impl.h"

/* Set the plan's `deployment` and `planned_on`. */
void plan_take_deployment(struct plan_ctx *ctx);

#endif
