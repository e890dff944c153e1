/*
 * check_aws_region.h - find the AWS regions of the primary and of Route 53's control plane.
 */
#ifndef FARSHORE_FAILOVER_CHECK_AWS_REGION_H
#define FARSHORE_FAILOVER_CHECK_AWS_REGION_H

#include "farshore/config/config.h"
#include "farshore/core/guards/readiness_control_plane.h"

/* out borrows from the configuration. */
void check_find_control_plane(const struct config *config, struct ready_control_plane *out);

#endif
