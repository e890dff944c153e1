/*
 * discovery_decode.c - read the servers' VARZ and JSZ replies into a discovery.
 *
 * How:   each reply names its server and cluster. VARZ adds the client URLs and the clusters in the
 *        gateway settings, which a dead cluster stays in. JSZ adds accounts, streams and the size of
 *        the meta group.
 * Rules: no I/O. What cannot be a name or a URL in a configuration is left out.
 * See:   nats-server monitor.go (Varz, JSInfo); tests/unit/discovery/test_discovery_decode.c
 */
#include "discovery_decode.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "discovery_domains.h"
#include "farshore/actions/own_streams.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/config/config_schema.h"
#include "farshore/core/formats/jsz.h"
#include "farshore/core/formats/move_copy.h"
#include "farshore/core/formats/rehearsal.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/discovery/discovery_edges.h"

#define TEXT_BYTES 256

/* A text that is too long is none. */
static bool find_text(struct json_span from, const char *path, char *out, size_t out_bytes)
{
    if (!json_get_text(from, path, out, out_bytes)) {
        out[0] = '\0';
    }
    return out[0] != '\0';
}

static struct discovery_region *region_of(struct discovery *found, const char *name)
{
    for (size_t i = 0; i < found->region_count; i++) {
        if (strcmp(found->regions[i].name, name) == 0) {
            return &found->regions[i];
        }
    }
    if (found->region_count == CONFIG_MAX_REGIONS ||
        config_value_problem(KIND_NAME, name, strlen(name)) != NULL) {
        text_copy(found->skipped, sizeof(found->skipped), name);
        return NULL;
    }
    struct discovery_region *region = &found->regions[found->region_count++];
    text_copy(region->name, sizeof(region->name), name);
    return region;
}

/* The server that sent a reply; NULL when it is in no region. */
static struct discovery_server *server_of(struct discovery *found, const struct jsz_server *sender)
{
    if (sender->id[0] == '\0' || strlen(sender->id) >= DISCOVERY_ID_BYTES) {
        return NULL;
    }
    const struct discovery_server *known = discovery_find_server(found, sender->id);
    if (known != NULL) {
        return &found->servers[known - found->servers];
    }
    struct discovery_region *region = NULL;
    if (found->is_by_domain) {
        region = discovery_find_domain(found, sender->domain);
    } else if (sender->cluster[0] != '\0') {
        region = region_of(found, sender->cluster);
    } else {
        found->has_standalone_server = true;
    }
    if (region == NULL || found->server_count == DISCOVERY_SERVERS) {
        return NULL;
    }
    struct discovery_server *server = &found->servers[found->server_count++];
    text_copy(server->id, sizeof(server->id), sender->id);
    server->region = (size_t)(region - found->regions);
    region->servers++;
    if (tail_mirror_is_too_old(sender->version)) {
        text_copy(found->old_version, sizeof(found->old_version), sender->version);
    }
    return server;
}

/* ---- VARZ ---- */

/* A server that listens on every interface reports this address, which here would be this machine. */
static bool is_any_address(const char *host_port)
{
    return strncmp(host_port, "0.0.0.0:", 8) == 0 || strncmp(host_port, "[::]:", 5) == 0;
}

static void advertise(struct discovery_region *region, bool is_tls, const char *host_port)
{
    char url[2 * TEXT_BYTES];
    snprintf(url, sizeof(url), "%s://%s", is_tls ? "tls" : "nats", host_port);
    if (!is_any_address(host_port)) {
        (void)discovery_add_url(&region->advertised, url);
    }
}

static void take_urls(struct discovery_region *region, struct json_span data)
{
    char host[TEXT_BYTES];
    char host_port[TEXT_BYTES + 32];
    bool is_tls = json_is_true(data, "tls_required");
    for (struct json_list urls = json_list(data, "connect_urls"); json_list_string(&urls);) {
        (void)json_get_text(urls.item, "", host_port, sizeof(host_port));
        advertise(region, is_tls, host_port);
    }
    /* connect_urls has this server too, by its best address; `no_advertise` leaves it empty. */
    if (!json_has(data, "connect_urls") && find_text(data, "host", host, sizeof(host))) {
        bool is_v6 = strchr(host, ':') != NULL;
        snprintf(host_port, sizeof(host_port), "%s%s%s:%llu", is_v6 ? "[" : "", host,
                 is_v6 ? "]" : "", (unsigned long long)json_u64(data, "port"));
        advertise(region, is_tls, host_port);
    }
}

static void take_gateway(struct discovery *found, struct json_span gateway)
{
    char name[TEXT_BYTES];
    size_t count = 0;
    struct discovery_region *region =
        find_text(gateway, "name", name, sizeof(name)) ? region_of(found, name) : NULL;
    for (struct json_list urls = json_list(gateway, "urls"); json_list_string(&urls);) {
        count++;
    }
    if (region != NULL && count > region->gateway_urls) {
        region->gateway_urls = count;
    }
}

static void take_gateway_domain(struct discovery *found, const char *long_domain)
{
    char domain[DISCOVERY_NAME_BYTES];
    text_copy(domain, sizeof(domain), long_domain);
    if (found->gateway_domain[0] == '\0') {
        text_copy(found->gateway_domain, sizeof(found->gateway_domain), domain);
    } else if (domain[0] != '\0' && strcmp(found->gateway_domain, domain) != 0) {
        found->has_mixed_domains = true;
    }
}

bool config_ask_is_varz(const char *text, size_t length, char system_account[ACCOUNT_BYTES])
{
    struct json_span data = json_get(json_span(text, length), "data");
    (void)find_text(data, "system_account", system_account, ACCOUNT_BYTES);
    return json_has(data, "server_id");
}

void config_ask_take_varz(struct discovery *found, const char *text, size_t length)
{
    struct jsz_reply reply;
    (void)jsz_decode_reply(json_span(text, length), &reply);
    bool is_of_region = reply.data.length > 0 && !discovery_take_edge_varz(found, &reply);
    struct discovery_server *server = is_of_region ? server_of(found, &reply.server) : NULL;
    if (server == NULL) {
        return;
    }
    server->has_varz = true;
    struct discovery_region *region = &found->regions[server->region];
    region->has_remotes = region->has_remotes || json_has(reply.data, "leaf.remotes");
    region->accepts_leaf_nodes =
        region->accepts_leaf_nodes || json_u64(reply.data, "leaf.port") > 0;
    if (json_u64(reply.data, "leafnodes") > 0) {
        found->has_leaf_connections = true;
    }
    if (found->has_gateway) {
        take_gateway_domain(found, reply.server.domain);
    }
    take_urls(region, reply.data);
    for (struct json_list list = json_list(reply.data, "gateway.gateways");
         !found->is_by_domain && json_list_object(&list);) {
        take_gateway(found, list.item);
    }
}

/* ---- JSZ ---- */

/* Returns rows with room for one more, or NULL. */
static void *grow(void *rows, size_t count, size_t *capacity, size_t row_bytes)
{
    if (count < *capacity) {
        return rows;
    }
    void *larger = reallocarray(rows, 2 * count + 16, row_bytes);
    if (larger != NULL) {
        *capacity = 2 * count + 16;
    }
    return larger;
}

/* A name that was too long for the decoder must not go into a configuration. */
static bool is_cut(const char *name)
{
    size_t length = strlen(name);
    return length > JSZ_NAME_BYTES - 8 && strcmp(name + length - 3, "\xe2\x80\xa6") == 0;
}

static struct discovery_account *account_of(struct discovery *found, size_t jetstream,
                                            const struct jsz_account *listed)
{
    struct account_id id = {0};
    if (listed->key[0] == '\0' || is_cut(listed->key)) {
        return NULL;
    }
    text_copy(id.key, sizeof(id.key), listed->key);
    text_copy(id.name, sizeof(id.name), is_cut(listed->name) ? "" : listed->name);
    const struct discovery_account *known = discovery_find_account(found, jetstream, id.key);
    if (known != NULL) {
        return &found->accounts[known - found->accounts];
    }
    struct discovery_account *rows =
        grow(found->accounts, found->account_count, &found->account_capacity, sizeof(*rows));
    if (rows == NULL) {
        found->has_failed = true;
        return NULL;
    }
    found->accounts = rows;
    rows[found->account_count] = (struct discovery_account){.id = id, .jetstream = jetstream};
    return &rows[found->account_count++];
}

struct jsz {
    struct discovery *found;
    size_t region;
    struct discovery_account *account; /* being visited */
};

static bool on_account(void *context, const struct jsz_account *account)
{
    struct jsz *jsz = context;
    jsz->account = account_of(
        jsz->found, discovery_jetstream_of(jsz->found, &jsz->found->regions[jsz->region]), account);
    return jsz->account != NULL;
}

static void on_stream(void *context, const struct jsz_account *listed, struct json_reader *in)
{
    const struct jsz *jsz = context;
    struct discovery *found = jsz->found;
    struct jsz_stream detail;
    struct jsz_config config;
    if (!jsz_read_stream(in, &detail)) {
        return;
    }
    const char *name = detail.name;
    if (strcmp(name, own_stream_table[OWN_LOCK].stream) == 0) {
        jsz->account->has_lock = true;
        text_copy(found->lock_region, sizeof(found->lock_region), found->regions[jsz->region].name);
    }
    if (strncmp(name, "KV_FARSHORE_", strlen("KV_FARSHORE_")) == 0) {
        found->regions[jsz->region].has_own_streams = true;
    }
    if (coverage_is_own(name) || rehearsal_hides(name) ||
        move_copy_read(name, detail.config, NULL)) {
        return;
    }
    struct discovery_stream *rows =
        grow(found->streams, found->stream_count, &found->stream_capacity, sizeof(*rows));
    if (rows == NULL) {
        found->has_failed = true;
        return;
    }
    found->streams = rows;
    uint64_t seed =
        hash_text(hash_text(HASH_SEED, found->regions[jsz->region].domain), listed->key);
    struct discovery_stream *stream = &rows[found->stream_count++];
    *stream = (struct discovery_stream){.id = hash_text(seed, name),
                                        .account = (size_t)(jsz->account - found->accounts),
                                        .region = jsz->region};
    (void)jsz_decode_config(detail.config, &config);
    /* Within one JetStream, an external mirror says nothing of roles. */
    if (config.mirror.name[0] != '\0' && !config.mirror.is_external) {
        stream->origin = hash_text(seed, config.mirror.name);
    } else if (config.mirror.name[0] != '\0' && found->is_by_domain) {
        stream->is_external = true;
        stream->origin_region = discovery_take_external(found, config.mirror.external_api);
    }
}

void config_ask_take_jsz(struct discovery *found, const char *text, size_t length)
{
    struct jsz_reply reply;
    (void)jsz_decode_reply(json_span(text, length), &reply);
    struct discovery_server *server =
        discovery_take_edge_jsz(found, &reply) ? NULL : server_of(found, &reply.server);
    if (server == NULL) {
        return;
    }
    struct jsz jsz = {.found = found, .region = server->region};
    const struct jsz_visitor visitor = {
        .context = &jsz, .on_account = on_account, .on_stream = on_stream};
    struct jsz_summary summary;
    (void)jsz_decode(reply.data, &visitor, &summary);
    server->has_jsz = true;
    server->has_jetstream = summary.has_meta;
    struct discovery_region *region = &found->regions[server->region];
    uint64_t *meta_size =
        discovery_jetstream_of(found, region) != 0 ? &region->meta_size : &found->meta_size;
    if (summary.meta.size > 0 && (uint64_t)summary.meta.size > *meta_size) {
        *meta_size = (uint64_t)summary.meta.size;
    }
    if (summary.limit_bytes > 0) {
        region->has_storage = true;
    }
}

bool config_ask_is_complete(const struct discovery *found)
{
    bool is_complete =
        (found->meta_size > 0 || found->is_by_domain) && discovery_missing_servers(found) == 0;
    for (size_t i = 0; i < found->server_count; i++) {
        is_complete = is_complete && found->servers[i].has_varz && found->servers[i].has_jsz;
    }
    for (size_t i = 0; i < found->region_count; i++) {
        is_complete = is_complete && found->regions[i].servers > 0;
    }
    return is_complete;
}
