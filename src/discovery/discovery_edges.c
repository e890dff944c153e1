/*
 * discovery_edges.c - leaf nodes that answer system requests, but are not regions.
 *
 * Why:   an edge that connects the system account answers like any other server. With its streams or
 *        mirrors it would look like a standby, or even like the primary.
 * Rules: no I/O. The regions of a super-cluster are the clusters that its gateways join. Without
 *        gateways, a cluster or a JetStream domain is a region only if a login connects to it.
 *        A standby is often a leaf node with mirrors, just like an edge. So such a domain is left out only
 *        if it is plainly less fit than the others, and never if it has farshore's buckets.
 * See:   docs/guide/configure.md "Regions and URLs"; tests/unit/discovery/test_discovery_domains.c
 */
#include "farshore/discovery/discovery_edges.h"

#include <string.h>

#include "discovery_domains.h"
#include "farshore/base/text.h"

static bool has_login_in_domain(const struct discovery *found, const char *domain)
{
    for (size_t i = 0; i < found->login_count; i++) {
        const struct discovery_login *login = &found->logins[i];
        if (login->cluster[0] != '\0' && strcmp(login->domain, domain) == 0) {
            return true;
        }
    }
    return false;
}

/* False if no login's cluster is known, as without the system account. */
static bool is_outside_login_clusters(const struct discovery *found, const char *cluster)
{
    bool is_any_known = false;
    for (size_t i = 0; i < found->login_count; i++) {
        const char *own = found->logins[i].cluster;
        if (own[0] != '\0' && strncmp(own, cluster, DISCOVERY_NAME_BYTES - 1) == 0) {
            return false;
        }
        is_any_known = is_any_known || own[0] != '\0';
    }
    return is_any_known;
}

static bool is_edge(struct discovery *found, const struct jsz_reply *reply)
{
    const struct jsz_server *server = &reply->server;
    bool has_remotes = json_has(reply->data, "leaf.remotes");
    if (found->is_by_domain) {
        return has_remotes && discovery_find_domain(found, server->domain) == NULL;
    }
    if (!found->has_gateway) {
        return is_outside_login_clusters(found, server->cluster);
    }
    /* The clusters of an edge may have gateways among themselves. */
    return !json_has(reply->data, "gateway.name") || (has_remotes && server->domain[0] != '\0' &&
                                                      !has_login_in_domain(found, server->domain));
}

/* The list is sorted, so that the order of the replies does not show. */
static void add_edge(struct discovery *found, const char *long_name)
{
    char name[DISCOVERY_NAME_BYTES];
    size_t at = 0;
    text_copy(name, sizeof(name), long_name);
    while (at < found->edge_count && strcmp(found->edges[at], name) < 0) {
        at++;
    }
    if (at < found->edge_count && strcmp(found->edges[at], name) == 0) {
        return;
    }
    if (found->edge_count == DISCOVERY_EDGES) {
        found->has_more_edges = true;
    } else {
        found->edge_count++;
    }
    if (at < DISCOVERY_EDGES) {
        memmove(found->edges + at + 1, found->edges + at,
                (found->edge_count - at - 1) * DISCOVERY_NAME_BYTES);
        text_copy(found->edges[at], DISCOVERY_NAME_BYTES, name);
    }
}

bool discovery_take_edge_varz(struct discovery *found, const struct jsz_reply *reply)
{
    const struct jsz_server *server = &reply->server;
    if (json_has(reply->data, "gateway.name")) {
        found->has_gateway_elsewhere = true;
    }
    if (!json_has(reply->data, "server_id") || !is_edge(found, reply)) {
        return false;
    }
    add_edge(found, server->cluster[0] != '\0' ? server->cluster : server->name);
    for (size_t i = 0; i < found->login_count; i++) {
        if (strcmp(found->logins[i].server_id, server->id) == 0) {
            found->logins[i].is_at_edge = true;
        }
    }
    return true;
}

bool discovery_take_edge_jsz(struct discovery *found, const struct jsz_reply *reply)
{
    const struct jsz_server *server = &reply->server;
    if (found->is_by_domain || found->edge_count == 0 ||
        discovery_find_server(found, server->id) != NULL) {
        return false;
    }
    if (json_has(reply->data, "meta_cluster") && has_login_in_domain(found, server->domain)) {
        found->edge_peers++;
    }
    return true;
}

/* ---- edges that a login reaches ---- */

void discovery_mark_edge_logins(struct discovery *found)
{
    for (size_t i = 0; i < found->login_count; i++) {
        struct discovery_login *login = &found->logins[i];
        bool has_cluster = false;
        for (size_t k = 0; k < found->login_count; k++) {
            has_cluster = has_cluster ||
                          (found->logins[k].can_monitor && !found->logins[k].is_at_single_server);
        }
        login->is_at_edge = login->is_at_leaf &&
                            (found->has_gateway || (login->is_at_single_server && has_cluster));
    }
}

static bool may_be_edge(const struct discovery *found, const struct discovery_region *region)
{
    const char *wanted = found->wanted_primary;
    return region->has_remotes && !region->has_own_streams && !text_equal(wanted, region->name) &&
           !text_equal(wanted, region->domain);
}

/* Is `other` plainly more like a region than the leaf node? */
static bool is_fitter(const struct discovery_region *other, const struct discovery_region *leaf)
{
    bool is_larger = other->servers > 1 && leaf->servers == 1;
    bool is_hub = other->accepts_leaf_nodes && !leaf->accepts_leaf_nodes;
    bool has_streams = other->origins + other->mirrors > 0;
    bool is_standby = other->origins == 0 && other->mirrors > 0 && leaf->origins > 0;
    return other->has_own_streams || is_larger || (is_hub && has_streams) || is_standby;
}

/* Does one of them mirror several origins of the other, and so all of them? */
static bool are_paired(const struct discovery *found, size_t mirrored[][CONFIG_MAX_REGIONS],
                       size_t from, size_t to)
{
    return mirrored[from][to] > 1 && mirrored[from][to] >= found->regions[from].origins &&
           found->regions[to].origins == 0;
}

static bool looks_like_edge(const struct discovery *found, size_t mirrored[][CONFIG_MAX_REGIONS],
                            size_t at)
{
    const struct discovery_region *leaf = &found->regions[at];
    size_t fitter = 0;
    bool is_outsized = false;
    for (size_t i = 0; i < found->region_count; i++) {
        const struct discovery_region *other = &found->regions[i];
        if (i != at && !other->is_edge) {
            fitter += is_fitter(other, leaf) ? 1 : 0;
            is_outsized = is_outsized || (other->servers > 1 && leaf->servers == 1 &&
                                          !are_paired(found, mirrored, i, at) &&
                                          !are_paired(found, mirrored, at, i));
        }
    }
    /* --primary says that the other domain is the standby. */
    return may_be_edge(found, leaf) &&
           (fitter >= 2 || (is_outsized && found->wanted_primary == NULL));
}

void discovery_leave_out_edges(struct discovery *found, size_t mirrored[][CONFIG_MAX_REGIONS])
{
    for (size_t at = 0; at < found->region_count; at++) {
        struct discovery_region *region = &found->regions[at];
        if (region->domain[0] == '\0' || !looks_like_edge(found, mirrored, at)) {
            continue;
        }
        region->is_edge = region->is_left_out = true;
        add_edge(found, region->name);
        for (size_t i = 0; i < found->region_count; i++) {
            mirrored[at][i] = mirrored[i][at] = 0;
        }
        mirrored[DISCOVERY_MISSING][at] = 0;
    }
}

enum fs_status discovery_refuse_lone_edge(const struct discovery *found, struct err *err)
{
    const struct discovery_region *region = &found->regions[0];
    if (found->region_count != 1 || !may_be_edge(found, region) ||
        (region->servers > 1 && (found->has_gateway || !found->has_gateway_elsewhere))) {
        return ST_OK;
    }
    return err_set(err, ST_INVALID,
                   "%s is a leaf node that looks like an edge, and an edge is not a region. Give "
                   "contexts of the hub. If %s is a region, add contexts of the other one, or name "
                   "it with --primary",
                   region->name, region->name);
}

void discovery_put_edges(const struct discovery *found, struct strbuf *out)
{
    if (found->edge_count == 0) {
        return;
    }
    strbuf_put(out, "Edge leaf nodes, which are not regions and are left out: ");
    for (size_t i = 0; i < found->edge_count; i++) {
        strbuf_printf(out, "%s%s", i > 0 ? ", " : "", found->edges[i]);
    }
    strbuf_put(out, found->has_more_edges ? ", and more\n" : "\n");
    if (!found->has_gateway && found->region_count == 1) {
        strbuf_put(out, "If one of them is your other region, add its contexts.\n");
    } else if (found->regions[0].domain[0] != '\0' &&
               discovery_next_region(found, discovery_next_region(found, NULL)) == NULL) {
        strbuf_put(out, "If one of them is your standby, name the primary with --primary.\n");
    }
}
