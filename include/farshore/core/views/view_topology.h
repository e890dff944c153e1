/*
 * view_topology.h - how the regions are joined, and what the loss of one would mean.
 *
 * Computed on read, like view.h. Texts are constant. See docs/variants/other-topologies.md.
 */
#ifndef FARSHORE_CORE_VIEW_TOPOLOGY_H
#define FARSHORE_CORE_VIEW_TOPOLOGY_H

#include "farshore/core/formats/names.h"
#include "farshore/core/model/model.h"
#include "farshore/core/model/strategy.h"

/* Begins the name of each probe that farshore itself starts for the NATS ports of its only region. */
#define PORT_PROBE_PREFIX "NATS port "

/* See view_has_mixed_domains(). */
#define MIXED_DOMAINS_CAUSE "the clusters of the super-cluster have different JetStream domains"
#define MIXED_DOMAINS_FIX                                                                          \
    "set the same jetstream.domain on all servers, and restart them one at a time"

enum topology {
    TOPOLOGY_UNKNOWN,         /* no server has reported how it is joined to the others */
    TOPOLOGY_SUPER_CLUSTER,   /* a cluster in each region, joined by gateways */
    TOPOLOGY_LEAF_NODES,      /* regions joined by leaf node connections */
    TOPOLOGY_VIRTUAL_STREAMS, /* a stream in each region, and the streams source one another */
    TOPOLOGY_STRETCH_CLUSTER, /* one cluster; a region is the servers that have its tag */
    TOPOLOGY_SINGLE_CLUSTER,  /* one region */
    TOPOLOGY_ACCOUNT_ONLY,    /* no system account: only an account's JetStream API is available */
};

/* What a link between two regions consists of. */
enum link_kind {
    LINK_BY_GATEWAYS,
    LINK_BY_LEAF_NODES,
    LINK_BY_ROUTES,
};

extern const struct name_table names_link_kind;

/* The values of JSON and metrics: "super_cluster". */
extern const struct name_table names_topology;

enum topology view_topology(const struct model *model);

/* The name for people: "super-cluster". */
const char *topology_name(enum topology topology);

/* One line on what the loss of a region would mean. */
const char *view_region_loss(const struct model *model);

/* Why farshore cannot move streams between these regions; NULL if it can. */
const char *view_topology_refusal(const struct model *model);

/*
 * Do gateways join regions that report different JetStream domains? They form one meta group, but its
 * leader ignores the servers of other domains: it lists them as offline, and places no stream there.
 */
bool view_has_mixed_domains(const struct model *model);

/* The way to fail over that the configuration has chosen. */
const struct strategy *model_strategy(const struct model *model);

/* Is that strategy_domains? It is if the configuration names the regions' domains. */
bool model_is_across_domains(const struct model *model);

/* ---- links, by the index of view_link() ---- */

enum link_kind view_link_kind(const struct model *model, size_t index);

/*
 * Do both regions answer and have leaf node connections, of which none is known to lead to the other?
 * They may share a hub. Before 2.10, LEAFZ does not name the server at the other end.
 */
bool view_link_is_indirect(const struct model *model, size_t index);

/* ---- JetStream domains: none unless the regions have separate JetStreams ---- */

struct domain_view {
    const char *name;            /* NULL: none is configured, or no server has reported it */
    const char *region;          /* the first one that belongs to it */
    bool is_standalone;          /* a server without a cluster: it has no meta group */
    const char *leader;          /* of its meta group; NULL none with a quorum */
    int64_t size, quorum, alive; /* size 0: not reported */
    enum tri has_quorum;
};

size_t view_domains(const struct model *model);
void view_domain(const struct model *model, size_t index, struct domain_view *out);

/* Do several regions form one meta group, whose members are known? */
bool view_shares_quorum(const struct model *model);

#endif
