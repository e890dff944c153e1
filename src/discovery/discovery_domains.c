/*
 * discovery_domains.c - the regions of a deployment whose JetStream domains are joined by leaf nodes.
 *
 * How:   each domain that a system login reaches is a region, because the link carries no system
 *        requests. Each login belongs to the region of its server. The logins whose servers do not
 *        answer belong to the domain that the mirrors name and no login reaches.
 * Rules: no I/O. Only a primary and a standby are written: a third hub is no region.
 * See:   docs/variants/domains.md "Set-up"; tests/unit/discovery/test_discovery_domains.c
 */
#include "discovery_domains.h"

#include <string.h>

#include "farshore/base/text.h"
#include "farshore/config/config_schema.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/discovery/discovery_edges.h"

struct discovery_region *discovery_find_domain(struct discovery *found, const char *domain)
{
    for (size_t i = 0; i < found->region_count && domain[0] != '\0'; i++) {
        if (strcmp(found->regions[i].domain, domain) == 0) {
            return &found->regions[i];
        }
    }
    return NULL;
}

static bool is_name(const char *text)
{
    return strlen(text) < DISCOVERY_NAME_BYTES &&
           config_value_problem(KIND_NAME, text, strlen(text)) == NULL;
}

/* A domain becomes one token of a subject. */
static bool is_domain(const char *text)
{
    return is_name(text) && strchr(text, '.') == NULL;
}

static struct discovery_region *add_region(struct discovery *found, const char *name,
                                           const char *domain)
{
    bool is_taken = false;
    for (size_t i = 0; i < found->region_count; i++) {
        is_taken = is_taken || strcmp(found->regions[i].name, name) == 0;
    }
    if (is_taken || found->region_count == CONFIG_MAX_REGIONS || !is_name(name) ||
        !is_domain(domain)) {
        text_copy(found->skipped, sizeof(found->skipped), name);
        return NULL;
    }
    struct discovery_region *region = &found->regions[found->region_count++];
    text_copy(region->name, sizeof(region->name), name);
    text_copy(region->domain, sizeof(region->domain), domain);
    return region;
}

void discovery_take_own_varz(struct discovery *found, const struct jsz_reply *reply)
{
    const struct jsz_server *server = &reply->server;
    bool has_leaf_nodes = json_u64(reply->data, "leaf.port") > 0 ||
                          json_has(reply->data, "leaf.remotes") ||
                          json_u64(reply->data, "leafnodes") > 0;
    /* A leaf node without a cluster block reports its own name as its cluster. */
    bool has_cluster = server->cluster[0] != '\0' && strcmp(server->cluster, server->name) != 0;
    for (size_t i = 0; i < found->login_count; i++) {
        if (strcmp(found->logins[i].server_id, server->id) == 0) {
            found->logins[i].is_at_leaf =
                json_has(reply->data, "leaf.remotes") && !json_has(reply->data, "gateway.name");
            found->logins[i].is_at_single_server = !has_cluster;
        }
    }
    if (json_has(reply->data, "gateway.name")) {
        found->has_gateway = true;
    } else if (server->domain[0] != '\0' && has_leaf_nodes &&
               discovery_find_domain(found, server->domain) == NULL) {
        (void)add_region(found, has_cluster ? server->cluster : server->domain, server->domain);
    }
}

void discovery_choose_topology(struct discovery *found)
{
    if (found->region_count > 0 && !found->has_gateway) {
        found->is_by_domain = true;
    } else {
        found->is_by_domain = false;
        memset(found->regions, 0, sizeof(found->regions));
        found->region_count = 0;
        found->skipped[0] = '\0';
        discovery_mark_edge_logins(found);
    }
}

size_t discovery_take_external(struct discovery *found, const char *api)
{
    char domain[DISCOVERY_NAME_BYTES];
    api = js_subject_after(api, JS_PREFIX);
    if (api == NULL) {
        return DISCOVERY_ELSEWHERE;
    }
    size_t length = strcspn(api, ".");
    text_copy(domain, length < sizeof(domain) ? length + 1 : 1, api);
    if (strcmp(api + length, ".API") != 0 || !is_domain(domain)) {
        return DISCOVERY_ELSEWHERE;
    }
    const struct discovery_region *region = discovery_find_domain(found, domain);
    if (region != NULL) {
        return (size_t)(region - found->regions);
    }
    if (found->missing_domain[0] == '\0') {
        text_copy(found->missing_domain, sizeof(found->missing_domain), domain);
    }
    return strcmp(found->missing_domain, domain) == 0 ? DISCOVERY_MISSING : DISCOVERY_ELSEWHERE;
}

enum fs_status discovery_place_logins(struct discovery *found, struct err *err)
{
    struct discovery_region *silent = NULL;
    bool has_dead_region = found->region_count == 1 && found->missing_domain[0] != '\0';
    for (size_t i = 0; i < found->login_count; i++) {
        struct discovery_login *login = &found->logins[i];
        const struct discovery_server *server = discovery_find_server(found, login->server_id);
        if (login->is_rerouted && has_dead_region) {
            silent = silent != NULL
                         ? silent
                         : add_region(found, found->missing_domain, found->missing_domain);
            for (size_t k = 0; silent != NULL && k < login->urls.count; k++) {
                (void)discovery_add_url(&silent->urls, login->urls.rows[k]);
            }
            login->jetstream = silent != NULL ? (size_t)(silent - found->regions) + 1 : 0;
        } else if (server != NULL && (!login->is_rerouted || found->region_count == 1)) {
            login->jetstream = server->region + 1;
        } else if (!login->is_rerouted && login->domain[0] != '\0' && !login->can_monitor) {
            return err_set(err, ST_NOT_FOUND,
                           "%.200s reaches the JetStream domain %s, and no login has access to the "
                           "system account there. Add a --context for it",
                           login->label, login->domain);
        }
    }
    return ST_OK;
}

bool discovery_is_across_domains(const struct discovery *found)
{
    const struct discovery_region *first = discovery_next_region(found, NULL);
    return found->is_by_domain && first != NULL && discovery_next_region(found, first) != NULL;
}

/* ---- warnings ---- */

static bool has_twin(const struct discovery *found, const struct discovery_login *login,
                     size_t jetstream)
{
    for (size_t i = 0; i < found->login_count; i++) {
        const struct discovery_login *other = &found->logins[i];
        if (other->use == DISCOVERY_APP && other->jetstream == jetstream &&
            discovery_is_twin(&other->account, &login->account)) {
            return true;
        }
    }
    return false;
}

void discovery_put_twin_warnings(const struct discovery *found, struct strbuf *out)
{
    for (const struct discovery_region *region = discovery_next_region(found, NULL); region != NULL;
         region = discovery_next_region(found, region)) {
        size_t jetstream = discovery_jetstream_of(found, region);
        for (size_t i = 0; i < found->login_count && region->servers > 0 && jetstream != 0; i++) {
            const struct discovery_login *login = &found->logins[found->order[i]];
            if (login->use == DISCOVERY_APP && login->account.key[0] != '\0' &&
                found->regions[login->jetstream - 1].servers > 0 &&
                !has_twin(found, login, jetstream)) {
                strbuf_printf(out,
                              "warning: account %s has a context in %s, but %s has none for an "
                              "account with that name or key, so its streams cannot be failed "
                              "over\n",
                              login->account.name, found->regions[login->jetstream - 1].name,
                              region->name);
            }
        }
    }
}

void discovery_put_domain_warnings(const struct discovery *found, struct strbuf *out)
{
    const struct discovery_region *first = discovery_next_region(found, NULL);
    if (!discovery_is_across_domains(found)) {
        bool is_named = found->missing_domain[0] != '\0';
        strbuf_printf(
            out,
            "warning: the contexts reach only %s, which has leaf nodes. To fail over, add "
            "contexts of %s%s: one for its system account, and one for each application "
            "account\n",
            first->name, is_named ? "the JetStream domain " : "the other region",
            found->missing_domain);
    }
    for (const struct discovery_region *region = first; region != NULL;
         region = discovery_next_region(found, region)) {
        if (region->servers == 0) {
            strbuf_printf(out,
                          "warning: %s does not answer, so it is named after its JetStream domain, "
                          "and its URLs and logins are not verified. If its NATS cluster has "
                          "another name, the region must get that name in a configuration file\n",
                          region->name);
        } else if (region->urls.count * 2 <= region->servers) {
            strbuf_printf(out,
                          "warning: `urls` of %s reaches %zu of its %zu servers. Add the others or "
                          "a third-party probe, or its death stays SUSPECT\n",
                          region->name, region->urls.count, region->servers);
        }
    }
    size_t missing = discovery_missing_servers(found);
    if (missing > 0) {
        strbuf_printf(out, "warning: %zu JetStream server%s did not answer\n", missing,
                      missing == 1 ? "" : "s");
    }
}
