/*
 * check_topology.h - variants of the checks for topologies other than a supercluster.
 */
#ifndef FARSHORE_CORE_CHECK_TOPOLOGY_H
#define FARSHORE_CORE_CHECK_TOPOLOGY_H

#include "core/guards/readiness_impl.h"

/* Run a check, or what takes its place in the topology. */
void ready_run_in_topology(struct ready_ctx *ctx, const struct ready_check_def *check);

#endif
