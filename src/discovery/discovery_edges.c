/*
 * discovery_edges.c - leaf nodes that answer system requests, but are not regions.
 *
 * Why:   an edge that connects the system account answers like any other server. With its streams or
 *        mirrors it would look like a standby, or even like the primary.
 * Rules: no I/O. The regions of a super-cluster are the clusters that its gateways join. Without
 *        gateways, a cluster or a JetStream domain is a region only if a login connects to it.
 * See:   docs/SETUP.md "Regions and URLs"; tests/unit/discovery/test_discovery_domains.c
 */
#include "discovery_edges.h"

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
    }
}
