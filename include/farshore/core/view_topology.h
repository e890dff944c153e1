/*
 * view_topology.h - how the regions are joined, and what the loss of one would mean.
 *
 * Computed on read, like view.h. Texts are constant. See docs/TOPOLOGIES.md.
 */
#ifndef FARSHORE_CORE_VIEW_TOPOLOGY_H
#define FARSHORE_CORE_VIEW_TOPOLOGY_H

#include "farshore/core/model.h"
#include "farshore/core/names.h"

enum topology {
    TOPOLOGY_UNKNOWN,         /* no server has reported how it is joined to the others */
    TOPOLOGY_SUPER_CLUSTER,   /* a cluster in each region, joined by gateways */
    TOPOLOGY_LEAF_NODES,      /* regions joined by leaf node connections */
    TOPOLOGY_VIRTUAL_STREAMS, /* a stream in each region, and the streams source one another */
    TOPOLOGY_STRETCH_CLUSTER, /* one cluster; a region is the servers that have its tag */
    TOPOLOGY_SINGLE_CLUSTER,  /* one region */
    TOPOLOGY_ACCOUNT_ONLY,    /* no system account: only an account's JetStream API is available */
};

/* The values of JSON and metrics: "super_cluster". */
extern const struct name_table names_topology;

enum topology view_topology(const struct model *model);

/* The name for people: "super-cluster". */
const char *topology_name(enum topology topology);

/* One sentence on what the loss of a region would mean. */
const char *topology_region_loss(enum topology topology);

#endif
