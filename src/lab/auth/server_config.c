/*
 * server_config.c - the configurations of a lab's servers, valid from nats-server 2.9 on.
 *
 * Rules: gateways are configured and advertised only with the proxy's ports, or gossip would bypass
 *        the WAN. Each node lists its whole cluster and every other gateway exactly once: the meta
 *        group's initial size is the larger of the known peers and routes plus gateway URLs, so an
 *        extra URL would raise the quorum. Pings keep nats-server's defaults, as in production,
 *        because they decide how a black hole is detected.
 * See:   docs/reference/configuration.md and docs/tasks/lab.md; docs.nats.io "Gateway Configuration".
 */
#include "server_config.h"

#include <stdio.h>

#include "certificates.h"
#include "credentials.h"
#include "farshore/base/file.h"
#include "farshore/base/strbuf.h"
#include "login.h"

static void put_gateways(struct strbuf *out, const struct lab_layout *layout, int node)
{
    int own = layout->nodes[node].region;

    strbuf_printf(out, "gateway {\n  name: %s\n  listen: \"127.0.0.1:%d\"\n",
                  layout->regions[own].name, layout_node_port(layout, node, LAB_PORT_GATEWAY));
    strbuf_printf(out, "  advertise: \"127.0.0.1:%d\"\n  gateways [\n",
                  layout_node_port(layout, node, LAB_PORT_WAN_GATEWAY));
    for (int i = 0; i < layout->region_count; i++) {
        const struct lab_region *region = &layout->regions[i];
        if (i == own) {
            continue;
        }
        strbuf_printf(out, "    { name: %s, urls [", region->name);
        for (int n = 0; n < region->node_count; n++) {
            strbuf_printf(out, "%s\"nats://127.0.0.1:%d\"", n > 0 ? ", " : "",
                          layout_node_port(layout, region->first_node + n, LAB_PORT_WAN_GATEWAY));
        }
        strbuf_put(out, "] }\n");
    }
    strbuf_put(out, "  ]\n}\n");
}

/* One connection for each application account. The system account does not cross the link. */
static void put_remote(struct strbuf *out, const struct lab_layout *layout, int account)
{
    const struct lab_region *hub = &layout->regions[layout_hub(layout)];
    struct lab_login login;

    login_of_user(layout, lab_accounts[account].link_user, &login);
    strbuf_printf(out, "    { account: \"%s\", urls [", layout_account_key(layout, account));
    for (int n = 0; n < hub->node_count; n++) {
        strbuf_printf(out, "%s\"nats://", n > 0 ? ", " : "");
        if (!layout->has_operator) {
            strbuf_printf(out, "%s:%s@", login.user, login.user);
        }
        strbuf_printf(out, "127.0.0.1:%d\"",
                      layout_node_port(layout, hub->first_node + n, LAB_PORT_WAN_GATEWAY));
    }
    strbuf_put_char(out, ']');
    if (layout->has_operator) {
        strbuf_put(out, ", credentials: ");
        strbuf_put_json(out, login.creds);
    }
    strbuf_put(out, " }\n");
}

/* The hub advertises nothing, or its leaf nodes would bypass the WAN. */
static void put_leaf_nodes(struct strbuf *out, const struct lab_layout *layout, int node)
{
    if (layout->nodes[node].region == layout_hub(layout)) {
        strbuf_printf(out, "leafnodes {\n  listen: \"127.0.0.1:%d\"\n  no_advertise: true\n}\n",
                      layout_node_port(layout, node, LAB_PORT_GATEWAY));
        return;
    }
    strbuf_put(out, "leafnodes {\n  remotes [\n");
    for (int i = 0; i < layout_account_count(layout); i++) {
        put_remote(out, layout, i);
    }
    strbuf_put(out, "  ]\n}\n");
}

static void put_cluster(struct strbuf *out, const struct lab_layout *layout, int node)
{
    const struct lab_region *region = &layout->regions[layout->nodes[node].region];

    strbuf_printf(out,
                  "cluster {\n  name: %s\n  listen: \"127.0.0.1:%d\"\n  no_advertise: true\n"
                  "  routes [",
                  region->name, layout_node_port(layout, node, LAB_PORT_ROUTE));
    for (int n = 0; n < region->node_count; n++) {
        strbuf_printf(out, "%s\"nats://127.0.0.1:%d\"", n > 0 ? ", " : "",
                      layout_node_port(layout, region->first_node + n, LAB_PORT_ROUTE));
    }
    strbuf_put(out, "]\n}\n");
}

static void put_file(struct strbuf *out, const char *key, const char *dir, const char *name)
{
    char path[LOGIN_PATH_BYTES];

    (void)snprintf(path, sizeof(path), "%s/%s", dir, name);
    strbuf_printf(out, "  %s: ", key);
    strbuf_put_json(out, path);
    strbuf_put_char(out, '\n');
}

/* The default of 2 s for a handshake is too short for a delayed WAN on a busy machine. */
static void put_tls(struct strbuf *out, const struct lab_layout *layout)
{
    strbuf_put(out, "tls {\n  timeout: 10\n");
    put_file(out, "cert_file", layout->dir, CERTIFICATES_CERT);
    put_file(out, "key_file", layout->dir, CERTIFICATES_KEY);
    strbuf_put(out, "}\n");
}

enum fs_status server_config_write(const struct lab_layout *layout, int node, const char *store_dir,
                                   struct err *err)
{
    struct strbuf out;
    char name[LAB_SERVER_NAME_BYTES];
    const char *domain = layout_domain(layout, layout->nodes[node].region);

    layout_server_name(layout, node, name);
    strbuf_init(&out, alloc_heap());
    strbuf_printf(&out, "server_name: %s\nlisten: \"127.0.0.1:%d\"\nhttp: \"127.0.0.1:%d\"\n", name,
                  layout_node_port(layout, node, LAB_PORT_CLIENT),
                  layout_node_port(layout, node, LAB_PORT_MONITOR));
    if (layout_is_gated(layout, node)) {
        strbuf_put(&out, "server_tags: [\"farshore:gate\"]\n");
    }
    strbuf_put(&out, "jetstream {\n  store_dir: ");
    strbuf_put_json(&out, store_dir);
    if (domain != NULL) {
        strbuf_printf(&out, "\n  domain: %s", domain);
    }
    strbuf_put(&out, "\n  max_mem: 1GB\n  max_file: 64GB\n}\n");
    put_cluster(&out, layout, node);
    (domain != NULL ? put_leaf_nodes : put_gateways)(&out, layout, node);
    if (layout->has_tls) {
        put_tls(&out, layout);
    }
    strbuf_put(&out, "include \"" CREDENTIALS_CONF "\"\n");
    (void)snprintf(name, sizeof(name), "%s.conf", layout->nodes[node].name);
    return dir_write_text(layout->dir, name, &out, err);
}
