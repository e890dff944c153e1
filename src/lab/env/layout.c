/*
 * layout.c - names and port numbers of a lab, and its one-page description DIR/lab.conf.
 *
 * Why:   `lab up`, the supervisor, `status` and `down` are separate processes that must agree.
 * How:   everything follows from a handful of values; those are saved, the rest is computed.
 * Rules: the block of a lab is layout_port_count() wide, and nothing of the lab listens elsewhere.
 * See:   docs/tasks/lab.md for the names.
 */
#include "layout.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/file.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"

#define LAB_PORTS_PER_NODE 8
#define LAB_OFFSET_ENDPOINT (LAB_NODES_MAX * LAB_PORTS_PER_NODE)
#define LAB_OFFSET_ENDPOINT_WAN (LAB_OFFSET_ENDPOINT + LAB_ENDPOINTS)
#define LAB_OFFSET_CONTROL (LAB_OFFSET_ENDPOINT_WAN + LAB_ENDPOINTS)
/* The last two of a node's eight ports are used for DNS and for the public addresses. */
#define LAB_OFFSET_DNS 6
#define LAB_OFFSET_PUBLIC 7
#define LAB_PUBLIC_API 3 /* follows the ports of a region's three servers */
#define LAB_PORTS_PER_ADDON 8

static const char *const addon_names[LAB_ADDONS] = {
    [LAB_ADDON_VELERO] = "velero", [LAB_ADDON_SECRETS] = "secrets", [LAB_ADDON_ARGOCD] = "argocd"};

static const char *const topology_names[] = {[LAB_TOPOLOGY_3_3_1] = "3+3+1",
                                             [LAB_TOPOLOGY_3_3] = "3+3",
                                             [LAB_TOPOLOGY_DOMAINS] = "domains",
                                             [LAB_TOPOLOGY_DOMAINS_REVERSED] = "domains-reversed"};

void layout_build(struct lab_layout *layout, enum lab_topology topology)
{
    static const char *const roles[LAB_REGIONS_MAX] = {"primary", "standby", "arbiter"};
    static const int sizes[LAB_REGIONS_MAX] = {3, 3, 1};

    layout->topology = topology;
    layout->region_count = topology == LAB_TOPOLOGY_3_3_1 ? 3 : 2;
    layout->node_count = 0;
    layout->kube_count = 0;
    for (int i = 0; i < layout->region_count; i++) {
        struct lab_region *region = &layout->regions[i];
        (void)snprintf(region->name, sizeof(region->name), "rg%c", '1' + i);
        region->role = roles[i];
        region->first_node = layout->node_count;
        region->node_count = sizes[i];
        for (int n = 0; n < sizes[i]; n++) {
            struct lab_node *node = &layout->nodes[layout->node_count++];
            (void)snprintf(node->name, sizeof(node->name), "rg%c-n%c", '1' + i, '1' + n);
            node->region = i;
            node->replacements = 0;
        }
    }
    layout->server_count = layout->node_count;
}

void layout_add_dns(struct lab_layout *layout)
{
    struct lab_region *group = &layout->regions[layout->region_count];

    *group = (struct lab_region){
        .name = "dns", .role = "", .first_node = layout->node_count, .node_count = LAB_DNS_MAX};
    for (int i = 0; i < LAB_DNS_MAX; i++) {
        struct lab_node *server = &layout->nodes[layout->node_count + i];
        text_copy(server->name, sizeof(server->name), layout_dns_name((enum lab_dns)i));
        server->region = layout->region_count;
    }
    layout->server_count = layout->node_count + LAB_DNS_MAX;
}

bool layout_has_dns(const struct lab_layout *layout)
{
    return layout->server_count > layout->node_count;
}

void layout_add_kube_process(struct lab_layout *layout, int region, const char *name)
{
    struct lab_node *process = &layout->nodes[layout->server_count + layout->kube_count++];

    (void)snprintf(process->name, sizeof(process->name), "rg%c-%.11s", '1' + region, name);
    process->region = region;
}

void layout_server_name(const struct lab_layout *layout, int node, char out[LAB_SERVER_NAME_BYTES])
{
    const struct lab_node *server = &layout->nodes[node];

    if (server->replacements == 0) {
        text_copy(out, LAB_SERVER_NAME_BYTES, server->name);
    } else {
        (void)snprintf(out, LAB_SERVER_NAME_BYTES, "%s-%d", server->name, server->replacements + 1);
    }
}

bool layout_is_watched(const struct lab_layout *layout, int node)
{
    return layout->has_watchers && node < layout->node_count &&
           layout->nodes[node].region < LAB_ENDPOINTS;
}

bool layout_is_gated(const struct lab_layout *layout, int node)
{
    return layout->has_gate && layout_is_watched(layout, node);
}

int layout_process_count(const struct lab_layout *layout)
{
    return layout->server_count + layout->kube_count;
}

bool layout_parse_topology(const char *text, enum lab_topology *out)
{
    for (size_t i = 0; i < ARRAY_COUNT(topology_names); i++) {
        if (strcmp(text, topology_names[i]) == 0) {
            *out = (enum lab_topology)i;
            return true;
        }
    }
    return false;
}

const char *layout_topology_text(enum lab_topology topology)
{
    return topology_names[topology];
}

bool layout_has_domains(const struct lab_layout *layout)
{
    return layout->topology == LAB_TOPOLOGY_DOMAINS ||
           layout->topology == LAB_TOPOLOGY_DOMAINS_REVERSED;
}

int layout_hub(const struct lab_layout *layout)
{
    return layout->topology == LAB_TOPOLOGY_DOMAINS_REVERSED ? 1 : 0;
}

int layout_jetstreams(const struct lab_layout *layout)
{
    return layout_domain(layout, 0) != NULL ? layout->region_count : 1;
}

bool layout_has_apps(const struct lab_layout *layout, int account)
{
    return layout->keeps_names && account == 0;
}

const char *layout_domain(const struct lab_layout *layout, int region)
{
    if (!layout_has_domains(layout)) {
        return NULL;
    }
    return region == 0 ? LAB_PRIMARY_DOMAIN : LAB_STANDBY_DOMAIN;
}

int layout_account_count(const struct lab_layout *layout)
{
    return 1 + layout->extra_accounts;
}

const char *layout_account_key(const struct lab_layout *layout, int account)
{
    return layout->has_operator ? layout->account_keys[account + 1] : accounts_name(account);
}

int layout_account_rate(const struct lab_layout *layout, int account)
{
    int origins = (int)lab_accounts[account].origin_count;

    return (layout->rate_per_s * origins + LAB_ORIGINS_MAX - 1) / LAB_ORIGINS_MAX;
}

int layout_port_count(const struct lab_layout *layout)
{
    return layout->has_kubernetes ? 2 * LAB_BLOCK_PORTS : LAB_BLOCK_PORTS;
}

int layout_node_port(const struct lab_layout *layout, int node, enum lab_port port)
{
    return layout->base_port + node * LAB_PORTS_PER_NODE + (int)port;
}

int layout_endpoint_port(const struct lab_layout *layout, int region)
{
    return layout->base_port + LAB_OFFSET_ENDPOINT + region;
}

int layout_endpoint_wan_port(const struct lab_layout *layout, int region)
{
    return layout->base_port + LAB_OFFSET_ENDPOINT_WAN + region;
}

int layout_control_port(const struct lab_layout *layout)
{
    return layout->base_port + LAB_OFFSET_CONTROL;
}

const char *layout_dns_name(enum lab_dns which)
{
    static const char *const names[LAB_DNS_MAX] = {"ns1", "ns2", "ns3", "resolver"};

    return names[which];
}

int layout_dns_port(const struct lab_layout *layout, enum lab_dns which)
{
    return layout->base_port + (int)which * LAB_PORTS_PER_NODE + LAB_OFFSET_DNS;
}

int layout_kube_port(const struct lab_layout *layout, int region, enum lab_kube_port port)
{
    return layout->base_port + LAB_BLOCK_PORTS + region * (LAB_BLOCK_PORTS / LAB_KUBE_REGIONS) +
           (int)port;
}

int layout_addon_port(const struct lab_layout *layout, int region, enum lab_addon addon, int number)
{
    return layout_kube_port(layout, region, LAB_KUBE_PORT_API) +
           (1 + (int)addon) * LAB_PORTS_PER_ADDON + number;
}

void layout_exit_address(int region, char out[LAB_NAME_BYTES])
{
    (void)snprintf(out, LAB_NAME_BYTES, "127.0.%c.2", '1' + region);
}

void layout_address(int region, char out[LAB_NAME_BYTES])
{
    (void)snprintf(out, LAB_NAME_BYTES, "127.0.%c.1", '1' + region);
}

int layout_public_port(const struct lab_layout *layout, int node_of_region)
{
    return layout->base_port + node_of_region * LAB_PORTS_PER_NODE + LAB_OFFSET_PUBLIC;
}

int layout_public_api_port(const struct lab_layout *layout)
{
    return layout_public_port(layout, LAB_PUBLIC_API);
}

int layout_here(const struct lab_layout *layout)
{
    return layout->region_count;
}

int layout_users(const struct lab_layout *layout)
{
    return layout->region_count + 1;
}

const char *layout_place_name(const struct lab_layout *layout, int place)
{
    return place < layout->region_count ? layout->regions[place].name : "here";
}

int layout_find_region(const struct lab_layout *layout, const char *name)
{
    for (int i = 0; i < layout->region_count; i++) {
        if (strcmp(layout->regions[i].name, name) == 0) {
            return i;
        }
    }
    return -1;
}

int layout_find_place(const struct lab_layout *layout, const char *name)
{
    return strcmp(name, "here") == 0 ? layout_here(layout) : layout_find_region(layout, name);
}

int layout_find_node(const struct lab_layout *layout, const char *name)
{
    for (int i = 0; i < layout_process_count(layout); i++) {
        if (strcmp(layout->nodes[i].name, name) == 0) {
            return i;
        }
    }
    return -1;
}

static const struct {
    const char *key;
    size_t offset;
} flags[] = {{"tls", offsetof(struct lab_layout, has_tls)},
             {"keep_names", offsetof(struct lab_layout, keeps_names)},
             {"single_replica", offsetof(struct lab_layout, has_single_replica)},
             {"gate", offsetof(struct lab_layout, has_gate)},
             {"watchers", offsetof(struct lab_layout, has_watchers)},
             {"quiet_mirrors", offsetof(struct lab_layout, has_quiet_mirrors)},
             {"queue_copy", offsetof(struct lab_layout, copies_queue)},
             {"no_tails", offsetof(struct lab_layout, has_no_tails)}};

enum fs_status layout_save(const struct lab_layout *layout, struct err *err)
{
    struct strbuf out;

    strbuf_init(&out, alloc_heap());
    strbuf_printf(&out,
                  "version 1\ntopology %s\nbase_port %d\nrate %d\nstreams %d\n"
                  "observer %s\nnats_server %s\ndns_servers %s\n",
                  layout_topology_text(layout->topology), layout->base_port, layout->rate_per_s,
                  layout->extra_streams, layout->has_no_observer ? "no" : "yes",
                  layout->nats_server, layout->dns_servers);
    if (layout->extra_accounts > 0) {
        strbuf_printf(&out, "extra_accounts %d\n", layout->extra_accounts);
    }
    for (size_t i = 0; i < ARRAY_COUNT(flags); i++) {
        if (*(const bool *)((const char *)layout + flags[i].offset)) {
            strbuf_printf(&out, "%s yes\n", flags[i].key);
        }
    }
    if (layout->has_kubernetes) {
        strbuf_printf(&out, "kubernetes %s\n", layout->kubernetes);
    }
    for (int i = 0; i < LAB_ADDONS; i++) {
        if (layout->has_addon[i]) {
            strbuf_printf(&out, "addon %s\n", addon_names[i]);
        }
    }
    for (int i = 0; layout->has_operator && i <= layout_account_count(layout); i++) {
        strbuf_printf(&out, "account_key %s\n", layout->account_keys[i]);
    }
    return dir_write_text(layout->dir, "lab.conf", &out, err);
}

/* The lines come in the order of account_keys. */
static bool load_account_key(struct lab_layout *layout, const char *value)
{
    layout->has_operator = true;
    for (int i = 0; i <= LAB_ACCOUNTS_MAX; i++) {
        if (layout->account_keys[i][0] == '\0') {
            text_copy(layout->account_keys[i], sizeof(layout->account_keys[i]), value);
            return true;
        }
    }
    return false;
}

static bool load_int(const char *value, int *out)
{
    int64_t number = 0;

    if (!number_parse_i64(value, strlen(value), &number) || number < 0 || number > 1000000) {
        return false;
    }
    *out = (int)number;
    return true;
}

static bool load_kubernetes(struct lab_layout *layout, const char *key, const char *value)
{
    if (strcmp(key, "kubernetes") == 0) {
        layout->has_kubernetes = true;
        text_copy(layout->kubernetes, sizeof(layout->kubernetes), value);
        return true;
    }
    for (int i = 0; i < LAB_ADDONS && strcmp(key, "addon") == 0; i++) {
        if (strcmp(value, addon_names[i]) == 0) {
            layout->has_addon[i] = true;
            return true;
        }
    }
    return false;
}

static bool *find_flag(struct lab_layout *layout, const char *key)
{
    for (size_t i = 0; i < ARRAY_COUNT(flags); i++) {
        if (strcmp(key, flags[i].key) == 0) {
            return (bool *)((char *)layout + flags[i].offset);
        }
    }
    return NULL;
}

static bool load_line(struct lab_layout *layout, char *line)
{
    char *value = strchr(line, ' ');

    if (value == NULL) {
        return false;
    }
    *value++ = '\0';
    if (strcmp(line, "version") == 0) {
        return strcmp(value, "1") == 0;
    }
    if (strcmp(line, "topology") == 0) {
        return layout_parse_topology(value, &layout->topology);
    }
    if (strcmp(line, "base_port") == 0) {
        return load_int(value, &layout->base_port);
    }
    if (strcmp(line, "rate") == 0) {
        return load_int(value, &layout->rate_per_s);
    }
    if (strcmp(line, "streams") == 0) {
        return load_int(value, &layout->extra_streams);
    }
    if (strcmp(line, "extra_accounts") == 0) {
        return load_int(value, &layout->extra_accounts) &&
               layout->extra_accounts < LAB_ACCOUNTS_MAX;
    }
    bool *flag = find_flag(layout, line);
    if (flag != NULL) {
        *flag = strcmp(value, "yes") == 0;
        return true;
    }
    if (strcmp(line, "account_key") == 0) {
        return load_account_key(layout, value);
    }
    if (strcmp(line, "observer") == 0) {
        layout->has_no_observer = strcmp(value, "no") == 0;
        return true;
    }
    if (strcmp(line, "nats_server") == 0) {
        text_copy(layout->nats_server, sizeof(layout->nats_server), value);
        return true;
    }
    if (strcmp(line, "dns_servers") == 0) {
        text_copy(layout->dns_servers, sizeof(layout->dns_servers), value);
        return true;
    }
    return load_kubernetes(layout, line, value);
}

enum fs_status layout_load(const char *dir, struct lab_layout *layout, struct err *err)
{
    char text[LAB_PATH_BYTES * 5];
    size_t length = 0;
    char *rest = text;
    TRY(dir_read(dir, "lab.conf", text, sizeof(text), &length, err));
    memset(layout, 0, sizeof(*layout));
    text_copy(layout->dir, sizeof(layout->dir), dir);
    for (char *line = strsep(&rest, "\n"); line != NULL; line = strsep(&rest, "\n")) {
        if (line[0] != '\0' && !load_line(layout, line)) {
            return err_set(err, ST_CORRUPT, "%s/lab.conf: bad line \"%s\"", dir, line);
        }
    }
    if (layout->base_port < 1024 || layout->base_port > 65535 - layout_port_count(layout)) {
        return err_set(err, ST_CORRUPT, "%s/lab.conf: no valid base_port", dir);
    }
    layout_build(layout, layout->topology);
    if (layout->dns_servers[0] != '\0') {
        layout_add_dns(layout);
    }
    return ST_OK;
}
