/*
 * view_topology.c - recognise the topology, and describe it.
 *
 * See: tests/unit/core/views/test_topology.c
 */
#include "farshore/core/views/view_topology.h"

#include "core/health/judge.h"
#include "core/health/sourcing/sourcing.h"
#include "core/model/wiring.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "shown_links.h"

static const char *const topology_words[] = {
    [TOPOLOGY_UNKNOWN] = "unknown",
    [TOPOLOGY_SUPER_CLUSTER] = "super_cluster",
    [TOPOLOGY_LEAF_NODES] = "leaf_nodes",
    [TOPOLOGY_VIRTUAL_STREAMS] = "virtual_streams",
    [TOPOLOGY_STRETCH_CLUSTER] = "stretch_cluster",
    [TOPOLOGY_SINGLE_CLUSTER] = "single_cluster",
    [TOPOLOGY_ACCOUNT_ONLY] = "account_only",
};

const struct name_table names_topology = {topology_words, ARRAY_COUNT(topology_words)};

static const struct {
    const char *name, *region_loss;
} texts[] = {
    [TOPOLOGY_UNKNOWN] = {"unknown", "The effect is unknown until a server reports how the regions "
                                     "are joined."},
    [TOPOLOGY_SUPER_CLUSTER] = {"super-cluster",
                                "The region's streams stop until a failover promotes their "
                                "mirrors, and messages that were not yet mirrored are lost."},
    [TOPOLOGY_LEAF_NODES] = {"leaf nodes",
                             "The region's streams stop while the other JetStream domains keep "
                             "running, and farshore cannot promote mirrors across domains."},
    [TOPOLOGY_VIRTUAL_STREAMS] =
        {"virtual streams",
         "The other regions keep accepting writes, so a failover only flips DNS, and messages that "
         "were not yet sourced are unavailable until the region returns."},
    [TOPOLOGY_STRETCH_CLUSTER] =
        {"stretch cluster", "A stream with a majority of its replicas elsewhere keeps running "
                            "without a failover, and every other stream stops until the "
                            "region returns."},
    [TOPOLOGY_SINGLE_CLUSTER] = {"single cluster",
                                 "There is no standby, so every stream stops until the cluster "
                                 "returns or is restored from a backup."},
    [TOPOLOGY_ACCOUNT_ONLY] = {"account only (no system account)",
                               "The region's streams stop until a failover promotes their mirrors, "
                               "which works only where the account may do so."},
};

static bool has_gateway(const struct model *model)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        if (model->servers[i].gateway_count > 0 || model->servers[i].wiring.has_gateway) {
            return true;
        }
    }
    return false;
}

enum topology view_topology(const struct model *model)
{
    if (!model_has_system_account(model)) {
        return TOPOLOGY_ACCOUNT_ONLY;
    }
    if (wiring_is_stretched(model)) {
        return TOPOLOGY_STRETCH_CLUSTER;
    }
    bool is_dead_alone = model->region_count == 1 && !model->regions[0].wiring.is_known &&
                         model->regions[0].verdict == VERDICT_DOWN && judge_is_refusing(model, 0);
    if (wiring_is_single(model) || is_dead_alone) {
        return TOPOLOGY_SINGLE_CLUSTER;
    }
    if (wiring_is_leaf(model)) {
        return TOPOLOGY_LEAF_NODES;
    }
    if (sourcing_is_virtual(model)) {
        return TOPOLOGY_VIRTUAL_STREAMS;
    }
    return has_gateway(model) ? TOPOLOGY_SUPER_CLUSTER : TOPOLOGY_UNKNOWN;
}

static const char *find_wrong_domain(const struct model *model)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        const struct region_wiring *wiring = &model->regions[i].wiring;
        if (wiring->is_known && wiring->configured_domain != NULL &&
            (wiring->has_gateway || !text_equal(wiring->domain_name, wiring->configured_domain))) {
            return wiring->has_gateway
                       ? "a region has a `domain` in the configuration, but its servers have a "
                         "gateway: remove `domain` for a super-cluster"
                       : "a region's `domain` in the configuration is not the jetstream.domain "
                         "that its servers report: `farshore status` lists theirs";
        }
    }
    return NULL;
}

const char *view_topology_refusal(const struct model *model)
{
    enum topology topology = view_topology(model);
    if (topology == TOPOLOGY_VIRTUAL_STREAMS || topology == TOPOLOGY_ACCOUNT_ONLY) {
        return NULL;
    }
    if (wiring_is_stretched(model)) {
        return "the regions are one stretch cluster, which needs no failover: a stream that keeps "
               "a "
               "majority of its replicas elects a new leader by itself";
    }
    if (topology == TOPOLOGY_SINGLE_CLUSTER) {
        return "this is a single cluster: there is no standby region to move streams to";
    }
    if (model_is_across_domains(model)) {
        return find_wrong_domain(model);
    }
    if (wiring_is_leaf(model)) {
        return "the regions are joined by leaf nodes: to move streams across JetStream domains, "
               "give the primary and the standby their `domain` in the configuration";
    }
    uint32_t primary = model_region_of_role(model, ROLE_PRIMARY);
    uint32_t standby = model_region_of_role(model, ROLE_STANDBY);
    /* In an outage it is too late for the fix, and the guards decide whether a plan can work. */
    if (wiring_mixes_domains(model, primary, standby) && judge_answers(model, primary) &&
        judge_answers(model, standby)) {
        return MIXED_DOMAINS_CAUSE ": " MIXED_DOMAINS_FIX;
    }
    bool is_apart = primary != ROW_NONE && standby != ROW_NONE &&
                    wiring_link_kind(model, primary, standby) != LINK_BY_GATEWAYS;
    return is_apart
               ? "the regions are not a super-cluster: their servers have no gateway configured"
               : NULL;
}

enum link_kind view_link_kind(const struct model *model, size_t index)
{
    const struct link_row *link = shown_link(model, index);
    return wiring_link_kind(model, link->from, link->to);
}

static bool has_listed_links(const struct model *model, uint32_t region)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->region == region && row->state == SERVER_UP && row->wiring.lists > 1) {
            return true;
        }
    }
    return false;
}

bool view_link_is_indirect(const struct model *model, size_t index)
{
    const struct link_row *link = shown_link(model, index);
    return link->state == LINK_UNKNOWN && !link->was_connected &&
           view_link_kind(model, index) == LINK_BY_LEAF_NODES &&
           has_listed_links(model, link->from) && has_listed_links(model, link->to);
}

const char *topology_name(enum topology topology)
{
    return texts[topology].name;
}

const char *view_region_loss(const struct model *model)
{
    enum topology topology = view_topology(model);
    if (topology == TOPOLOGY_LEAF_NODES && model_is_across_domains(model)) {
        return "The region's streams stop until a failover promotes their mirrors in the other "
               "JetStream domain, and messages that were not yet mirrored are unavailable until "
               "the region returns.";
    }
    return texts[topology].region_loss;
}

bool view_shares_quorum(const struct model *model)
{
    return model_has_system_account(model) && view_topology(model) != TOPOLOGY_SINGLE_CLUSTER &&
           !view_has_mixed_domains(model);
}
