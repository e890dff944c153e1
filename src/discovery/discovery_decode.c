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

#include "config/config_schema.h"
#include "farshore/actions/own_streams.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/edit.h"
#include "farshore/core/json.h"

#define TEXT_BYTES 256

struct span {
    const char *bytes;
    size_t length;
};

/* Empty when the object has no such member. */
static struct span member(struct span object, const char *name)
{
    struct span value = {0};
    bool is_found = object.length > 0 &&
                    edit_find(object.bytes, object.length, name, &value.bytes, &value.length);
    return is_found ? value : (struct span){"", 0};
}

static bool member_text(struct span object, const char *name, char *out, size_t out_bytes)
{
    struct span value = member(object, name);
    if (value.length == 0 || !json_value_text(value.bytes, value.length, out, out_bytes)) {
        out[0] = '\0';
    }
    return out[0] != '\0';
}

static bool begin_array(struct json_reader *in, struct span array)
{
    json_begin(in, array.bytes, array.length);
    return json_next(in) == JSON_ARRAY;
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
static struct discovery_server *server_of(struct discovery *found, struct span reply)
{
    char id[DISCOVERY_ID_BYTES];
    char cluster[TEXT_BYTES];
    struct span header = member(reply, "server");
    if (!member_text(header, "id", id, sizeof(id))) {
        return NULL;
    }
    const struct discovery_server *known = discovery_find_server(found, id);
    if (known != NULL) {
        return &found->servers[known - found->servers];
    }
    if (!member_text(header, "cluster", cluster, sizeof(cluster))) {
        found->has_standalone_server = true;
        return NULL;
    }
    struct discovery_region *region = region_of(found, cluster);
    if (region == NULL || found->server_count == DISCOVERY_SERVERS) {
        return NULL;
    }
    struct discovery_server *server = &found->servers[found->server_count++];
    text_copy(server->id, sizeof(server->id), id);
    server->region = (size_t)(region - found->regions);
    region->servers++;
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

static void take_urls(struct discovery_region *region, struct span data)
{
    struct json_reader in;
    char host[TEXT_BYTES];
    char host_port[TEXT_BYTES + 32];
    struct span tls = member(data, "tls_required");
    bool is_tls = tls.length > 0 && tls.bytes[0] == 't';
    if (begin_array(&in, member(data, "connect_urls"))) {
        while (json_text_element(&in)) {
            json_token_text(&in, host_port, sizeof(host_port));
            advertise(region, is_tls, host_port);
        }
    }
    /* connect_urls has this server too, by its best address; `no_advertise` leaves it empty. */
    if (member(data, "connect_urls").length == 0 && member_text(data, "host", host, sizeof(host))) {
        bool is_v6 = strchr(host, ':') != NULL;
        snprintf(host_port, sizeof(host_port), "%s%s%s:%llu", is_v6 ? "[" : "", host,
                 is_v6 ? "]" : "",
                 (unsigned long long)json_member_u64(data.bytes, data.length, "port"));
        advertise(region, is_tls, host_port);
    }
}

static void take_gateway(struct discovery *found, struct span gateway)
{
    struct json_reader in;
    char name[TEXT_BYTES];
    size_t urls = 0;
    struct discovery_region *region =
        member_text(gateway, "name", name, sizeof(name)) ? region_of(found, name) : NULL;
    if (region != NULL && begin_array(&in, member(gateway, "urls"))) {
        while (json_text_element(&in)) {
            urls++;
        }
        region->gateway_urls = urls > region->gateway_urls ? urls : region->gateway_urls;
    }
}

bool config_ask_is_varz(const char *text, size_t length, char system_account[ACCOUNT_BYTES])
{
    struct span data = member((struct span){text, length}, "data");
    (void)member_text(data, "system_account", system_account, ACCOUNT_BYTES);
    return member(data, "server_id").length > 0;
}

void config_ask_take_varz(struct discovery *found, const char *text, size_t length)
{
    struct json_reader in;
    struct span reply = {text, length};
    struct span data = member(reply, "data");
    struct span gateway;
    struct discovery_server *server = data.length > 0 ? server_of(found, reply) : NULL;
    if (server == NULL) {
        return;
    }
    server->has_varz = true;
    take_urls(&found->regions[server->region], data);
    if (begin_array(&in, member(member(data, "gateway"), "gateways"))) {
        while (json_object_element(&in, &gateway.bytes, &gateway.length)) {
            take_gateway(found, gateway);
        }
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

static struct discovery_account *account_of(struct discovery *found, struct span detail)
{
    struct account_id id = {0};
    (void)member_text(detail, "name", id.name, sizeof(id.name));
    if (!member_text(detail, "id", id.key, sizeof(id.key))) {
        return NULL;
    }
    const struct discovery_account *known = discovery_find_account(found, id.key);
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
    rows[found->account_count] = (struct discovery_account){.id = id};
    return &rows[found->account_count++];
}

static bool is_own_stream(const char *name)
{
    for (size_t i = 0; i < OWN_STREAM_COUNT; i++) {
        if (strcmp(name, own_stream_table[i].stream) == 0) {
            return true;
        }
    }
    return false;
}

static void take_stream(struct discovery *found, struct discovery_account *account, size_t region,
                        struct span detail)
{
    char name[TEXT_BYTES];
    if (!member_text(detail, "name", name, sizeof(name))) {
        return;
    }
    if (strcmp(name, own_stream_table[OWN_LOCK].stream) == 0) {
        account->has_lock = true;
        text_copy(found->lock_region, sizeof(found->lock_region), found->regions[region].name);
    }
    if (is_own_stream(name)) {
        return;
    }
    struct discovery_stream *rows =
        grow(found->streams, found->stream_count, &found->stream_capacity, sizeof(*rows));
    if (rows == NULL) {
        found->has_failed = true;
        return;
    }
    found->streams = rows;
    uint64_t seed = hash_text(HASH_SEED, account->id.key);
    struct discovery_stream *stream = &rows[found->stream_count++];
    *stream = (struct discovery_stream){.id = hash_text(seed, name),
                                        .account = (size_t)(account - found->accounts),
                                        .region = region};
    struct span mirror = member(member(detail, "config"), "mirror");
    /* The origin of an external mirror is in another account or domain, and says nothing of roles. */
    if (member_text(mirror, "name", name, sizeof(name)) && member(mirror, "external").length == 0) {
        stream->origin = hash_text(seed, name);
    }
}

static void take_account(struct discovery *found, size_t region, struct span detail)
{
    struct json_reader in;
    struct span stream;
    struct discovery_account *account = account_of(found, detail);
    if (account != NULL && begin_array(&in, member(detail, "stream_detail"))) {
        while (json_object_element(&in, &stream.bytes, &stream.length)) {
            take_stream(found, account, region, stream);
        }
    }
}

void config_ask_take_jsz(struct discovery *found, const char *text, size_t length)
{
    struct json_reader in;
    struct span reply = {text, length};
    struct span data = member(reply, "data");
    struct span account;
    struct discovery_server *server = server_of(found, reply);
    if (server == NULL) {
        return;
    }
    struct span meta = member(data, "meta_cluster");
    struct span config = member(data, "config");
    uint64_t size = json_member_u64(meta.bytes, meta.length, "cluster_size");
    server->has_jsz = true;
    server->has_jetstream = meta.length > 0;
    found->meta_size = size > found->meta_size ? size : found->meta_size;
    if (json_member_u64(config.bytes, config.length, "max_storage") > 0) {
        found->regions[server->region].has_storage = true;
    }
    if (begin_array(&in, member(data, "account_details"))) {
        while (json_object_element(&in, &account.bytes, &account.length)) {
            take_account(found, server->region, account);
        }
    }
}

bool config_ask_is_complete(const struct discovery *found)
{
    bool is_complete = found->meta_size > 0 && discovery_missing_servers(found) == 0;
    for (size_t i = 0; i < found->server_count; i++) {
        is_complete = is_complete && found->servers[i].has_varz && found->servers[i].has_jsz;
    }
    for (size_t i = 0; i < found->region_count; i++) {
        is_complete = is_complete && found->regions[i].servers > 0;
    }
    return is_complete;
}
