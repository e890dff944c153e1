/*
 * wiring.h - how the regions are joined, and which JetStream each one belongs to.
 *
 * Gateways and routes join servers into one JetStream: one meta group, in which the names of streams
 * and servers are unique. Leaf node connections do so only within one named domain. The model numbers
 * the JetStreams and calls each a domain: 0 is the primary's, and another one is 1 plus the row of its
 * first region.
 */
#ifndef FARSHORE_CORE_WIRING_H
#define FARSHORE_CORE_WIRING_H

#include "farshore/core/views/view_topology.h"
#include "model_impl.h"

/* Number the domains again, in regions, servers and streams. Call it when a region's wiring changed. */
void wiring_number_domains(struct model *model);

/* Do the servers form more than one JetStream? Streams move between them only if model_is_across_domains(). */
bool wiring_has_several_jetstreams(const struct model *model);

/* True if a stream of the region `from` has a mirror in the region `to`. */
bool roles_has_mirrors(const struct model *model, uint32_t from, uint32_t to);

/* The other region with a configured domain; ROW_NONE if this one has none. */
uint32_t wiring_partner(const struct model *model, uint32_t region);

/* The first region of a domain, which holds the state of its meta group. */
uint32_t wiring_first_region(const struct model *model, uint32_t domain);

/* The name of a region's JetStream domain; the region's own name where it has none. */
const char *wiring_domain_name(const struct model *model, uint32_t region);

/* The region that a mirror's external API prefix, $JS.DOMAIN.API, leads to; ROW_NONE. */
uint32_t wiring_region_of_api(const struct model *model, const char *prefix);

/* Does the region consist of servers without a cluster, which have no meta group? */
bool wiring_is_standalone(const struct model *model, uint32_t region);

/* Are the regions server tags in one cluster? */
bool wiring_is_stretched(const struct model *model);

/* Is one region configured, whose servers report no gateway? */
bool wiring_is_single(const struct model *model);

/* Do the primary and the standby report that leaf node connections join them, and no gateways? */
bool wiring_is_leaf(const struct model *model);

/* Are both regions part of the super-cluster, and do they report different JetStream domains? */
bool wiring_mixes_domains(const struct model *model, uint32_t one, uint32_t other);

enum link_kind wiring_link_kind(const struct model *model, uint32_t from, uint32_t to);

/* "gateway", "leaf" or "route". */
const char *wiring_link_name(const struct model *model, uint32_t from, uint32_t to);

#endif
