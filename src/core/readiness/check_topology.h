/*
 * check_topology.h - the checks as they are where the regions are no super-cluster.
 */
#ifndef FARSHORE_CORE_CHECK_TOPOLOGY_H
#define FARSHORE_CORE_CHECK_TOPOLOGY_H

#include "readiness_impl.h"

/* Run a check, or what takes its place in the topology. */
void ready_run_in_topology(struct ready_ctx *ctx, const struct ready_check_def *check);

#endif
