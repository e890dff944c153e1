/*
 * setup_extra.c - print the configuration of one more JetStream server for a region.
 *
 * How:   one server of the region is the template. What its VARZ reports is printed. Logins and
 *        certificates are not reported, so the configuration includes files that the user copies.
 * Why:   the server holds replicas like its neighbours. One without storage could still become the
 *        meta leader, which checks new limits against its own store, and could replace no replica.
 * Rules: what only the user knows is an included file or a variable, without which nats-server does
 *        not start. VARZ reports routes and gateways without their passwords.
 * See:   setup_extra.h; tests/integration/setup/extra_server.py
 */
#include "farshore/setup/setup_extra.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/jsz.h"
#include "farshore/setup/setup_advice.h"

#define TEXT_BYTES 1024
#define VARZ_WAIT_NS (2 * NS_PER_S)
#define STORE_SUFFIX "/jetstream" /* the server appends it to store_dir */
#define DEFAULT_POOL_SIZE 3

struct extra {
    const char *region;
    struct json_span replies, varz; /* varz: of the template */
    char template_name[TEXT_BYTES], store[TEXT_BYTES];
    uint64_t servers; /* of the region, that responded */
    uint64_t members; /* of the meta group; 0 unknown */
};

/* ---- the region's servers ---- */

/* Take the VARZ of the region's next JetStream server from *rest. False after the last. */
static bool next_server(const char *region, struct json_span *rest, struct json_span *varz)
{
    while (rest->length > 0) {
        const char *end = memchr(rest->text, '\n', rest->length);
        size_t length = end != NULL ? (size_t)(end - rest->text) + 1 : rest->length;
        *varz = json_get(json_span(rest->text, length), "data");
        *rest = json_span(rest->text + length, rest->length - length);
        if (json_is_text(*varz, "cluster.name", region) && json_has(*varz, "jetstream.config")) {
            return true;
        }
    }
    return false;
}

static bool is_linked(struct json_span varz)
{
    struct json_list routes = json_list(varz, "cluster.urls");
    return json_list_string(&routes) && json_has(varz, "gateway.port");
}

/* The template is the first by name, so that the order of the replies does not matter. */
static void find_template(struct extra *extra)
{
    char name[TEXT_BYTES];
    for (struct json_span rest = extra->replies, varz; next_server(extra->region, &rest, &varz);) {
        uint64_t members = json_u64(varz, "jetstream.meta.cluster_size");
        extra->members = members > extra->members ? members : extra->members;
        extra->servers++;
        if (is_linked(varz) && json_get_text(varz, "server_name", name, sizeof(name)) &&
            (extra->varz.text == NULL || strcmp(name, extra->template_name) < 0)) {
            extra->varz = varz;
            text_copy(extra->template_name, sizeof(extra->template_name), name);
        }
    }
    (void)json_get_text(extra->varz, "jetstream.config.store_dir", extra->store,
                        sizeof(extra->store));
    size_t length = strlen(extra->store), suffix = strlen(STORE_SUFFIX);
    if (length > suffix && strcmp(extra->store + length - suffix, STORE_SUFFIX) == 0) {
        extra->store[length - suffix] = '\0';
    }
}

static bool is_name_taken(const struct extra *extra, const char *name)
{
    for (struct json_span rest = extra->replies, varz; next_server(extra->region, &rest, &varz);) {
        if (json_is_text(varz, "server_name", name)) {
            return true;
        }
    }
    return false;
}

static bool is_common_tag(const struct extra *extra, const char *tag)
{
    for (struct json_span rest = extra->replies, varz; next_server(extra->region, &rest, &varz);) {
        if (!json_lists_text(varz, "tags", tag)) {
            return false;
        }
    }
    return true;
}

/* ---- the instructions ---- */

static void put_effect(const struct extra *extra, struct strbuf *out)
{
    uint64_t servers = extra->servers + 1, members = extra->members + 1;
    if (extra->members == 0) {
        strbuf_put(out, "# The size of the meta group is unknown.\n");
        return;
    }
    strbuf_printf(out,
                  "# With it, %s has %" PRIu64 " running servers of the meta group's %" PRIu64
                  ", and the quorum is %" PRIu64 ".\n",
                  extra->region, servers, members, members / 2 + 1);
    if (servers <= members / 2) {
        STRBUF_PUT(out, "# WARNING: one more server does not give ", extra->region,
                   " the majority.\n");
    } else if (extra->servers > extra->members / 2) {
        STRBUF_PUT(out, "# ", extra->region, " has the majority without this server too.\n");
    } else {
        STRBUF_PUT(out, "# A failover to ", extra->region,
                   " then needs no rescue. The price: without ", extra->region,
                   ", or the link to it,\n",
                   "# the other region still has no quorum, and after a failover every server of ",
                   extra->region, " is needed.\n");
    }
}

static void put_gate_command(const struct extra *extra, const char *part, struct strbuf *out)
{
    STRBUF_PUT(out, "#      farshore setup gate ", part, " --region ", extra->region, " --store ");
    strbuf_put_shell(out, extra->store);
    strbuf_put_char(out, '\n');
}

static void put_instructions(const struct extra *extra, struct strbuf *out)
{
    const char *like = extra->template_name;
    STRBUF_PUT(out, "# The nats-server configuration of one more JetStream server in ",
               extra->region, ", modelled on ", like, ".\n");
    put_effect(extra, out);
    STRBUF_PUT(
        out,
        "#\n"
        "# 1. The server holds replicas, so give it a machine and a nats-server version like "
        "those of\n#    ",
        like,
        ". It needs an empty store, and certificates and firewall rules for its address.\n"
        "# 2. Save the rest of the configuration of ",
        like,
        " as shared.conf beside this file: its\n"
        "#    operator, resolver, accounts, tls, limits and other listeners. Leave out listen, "
        "http,\n"
        "#    client_advertise and the keys that are set below.\n");
    if (is_common_tag(extra, GATE_SERVER_TAG)) {
        strbuf_put(out, "# 3. Install its gate and watcher, with the other servers' gate.yaml:\n");
    } else {
        strbuf_put(out, "# 3. Not every other server has a gate. When you install gates and "
                        "watchers, include this one:\n");
    }
    put_gate_command(extra, "systemd", out);
    put_gate_command(extra, "watcher", out);
    strbuf_put(
        out,
        "# 4. Start the server. It joins the meta group by itself while that has a leader, and no "
        "other\n"
        "#    server needs a restart. Then run `farshore check`, which also compares its "
        "settings.\n"
        "# 5. Add its address wherever the region's servers are listed: in their routes, in the "
        "other\n"
        "#    region's gateway URLs, and in nats.urls of farshore.yaml and of each gate.yaml.\n"
        "#\n");
    STRBUF_PUT(out, "# With the Helm chart nats/nats, raise config.cluster.replicas of ",
               extra->region, " by one instead.\n\n");
}

/* ---- the configuration ---- */

static void put_text(const char *before, const char *text, const char *after, struct strbuf *out)
{
    strbuf_put(out, before);
    setup_put_conf_text(out, text, strlen(text));
    strbuf_put(out, after);
}

/* These two append a line only if the template has that setting. */
static void copy_text(struct json_span from, const char *path, const char *key, struct strbuf *out)
{
    char text[TEXT_BYTES];
    if (json_get_text(from, path, text, sizeof(text)) && text[0] != '\0') {
        put_text(key, text, "\n", out);
    }
}

static void copy_number(struct json_span from, const char *path, const char *key,
                        struct strbuf *out)
{
    int64_t number = 0;
    if (json_get_i64(from, path, &number) && number != 0) {
        strbuf_printf(out, "%s%" PRId64 "\n", key, number);
    }
}

/* The template's own address does not exist on another machine. */
static void put_host(struct json_span from, const char *path, const char *key, struct strbuf *out)
{
    if (json_is_text(from, path, "0.0.0.0") || json_is_text(from, path, "::")) {
        copy_text(from, path, key, out);
    } else if (json_has(from, path) && !json_is_text(from, path, "")) {
        STRBUF_PUT(out, key, "$SERVER_ADDRESS  # write this machine's address here\n");
    }
}

static void put_urls(struct json_span block, struct strbuf *out)
{
    char url[TEXT_BYTES] = "nats://";
    const size_t scheme = strlen(url);
    const char *separator = "";
    strbuf_put_char(out, '[');
    for (struct json_list urls = json_list(block, "urls"); json_list_string(&urls);) {
        if (json_get_text(urls.item, "", url + scheme, sizeof(url) - scheme)) {
            put_text(separator, url, "", out);
            separator = ", ";
        }
    }
    strbuf_put_char(out, ']');
}

/* Monitoring has no login, so it must not listen on more addresses than the template's does. */
static void put_monitoring(struct json_span varz, struct strbuf *out)
{
    char host[TEXT_BYTES] = "", listen[TEXT_BYTES + 32];
    bool is_tls = json_u64(varz, "https_port") > 0;
    uint64_t port = json_u64(varz, is_tls ? "https_port" : "http_port");
    (void)json_get_text(varz, "http_host", host, sizeof(host));
    if (port > 0 && json_is_text(varz, "host", host)) {
        strbuf_printf(out, "%s: %" PRIu64 "\n", is_tls ? "https_port" : "http_port", port);
    } else if (port > 0) {
        (void)snprintf(listen, sizeof(listen), "%s:%" PRIu64,
                       text_equal(host, "0.0.0.0") ? host : "127.0.0.1", port);
        put_text(is_tls ? "https: " : "http: ", listen, "\n", out);
    }
}

/* The name does not continue the others' numbers, because a server that is down may have the next. */
static void put_identity(const struct extra *extra, struct strbuf *out)
{
    char text[TEXT_BYTES];
    const char *separator = "";
    unsigned number = 1;
    do {
        (void)snprintf(text, sizeof(text), "%.255s-extra%u", extra->region, number++);
    } while (is_name_taken(extra, text));
    put_text("server_name: ", text, "\n", out);
    strbuf_put(out, "# These are the tags that all of the region's servers have. Add this one's "
                    "own, such as its zone.\nserver_tags: [");
    for (struct json_list tags = json_list(extra->varz, "tags"); json_list_string(&tags);) {
        if (json_get_text(tags.item, "", text, sizeof(text)) && is_common_tag(extra, text)) {
            put_text(separator, text, "", out);
            separator = ", ";
        }
    }
    strbuf_put(out, "]\n");
    put_host(extra->varz, "host", "host: ", out);
    copy_number(extra->varz, "port", "port: ", out);
    put_monitoring(extra->varz, out);
    strbuf_put(out, "include \"shared.conf\"\n");
}

static void put_jetstream(const struct extra *extra, struct strbuf *out)
{
    struct json_span config = json_get(extra->varz, "jetstream.config");
    uint64_t sync_s = json_u64(config, "sync_interval") / NS_PER_S;
    put_text("\njetstream {\n  store_dir: ", extra->store, "\n", out);
    strbuf_printf(out, "  max_memory_store: %" PRIu64 "\n  max_file_store: %" PRIu64 "\n",
                  json_u64(config, "max_memory"), json_u64(config, "max_storage"));
    copy_text(config, "domain", "  domain: ", out);
    copy_text(config, "unique_tag", "  unique_tag: ", out);
    if (json_is_true(config, "sync_always")) {
        strbuf_put(out, "  sync_interval: always\n");
    } else if (sync_s > 0) {
        strbuf_printf(out, "  sync_interval: \"%" PRIu64 "s\"\n", sync_s);
    }
    STRBUF_PUT(out, "  # Copy cipher, key, limits and strict, if ", extra->template_name,
               " has them.\n}\n");
}

static void put_tls(const struct extra *extra, const char *block, struct strbuf *out)
{
    if (json_is_true(json_get(extra->varz, block), "tls_required")) {
        STRBUF_PUT(out, "  include \"", block, "-tls.conf\"  # save this block's tls {...} from ",
                   extra->template_name, " there\n");
    }
}

static void put_cluster(const struct extra *extra, struct strbuf *out)
{
    struct json_span cluster = json_get(extra->varz, "cluster");
    put_text("\ncluster {\n  name: ", extra->region, "\n", out);
    put_host(cluster, "addr", "  host: ", out);
    copy_number(cluster, "cluster_port", "  port: ", out);
    if (json_u64(cluster, "pool_size") != DEFAULT_POOL_SIZE) {
        copy_number(cluster, "pool_size", "  pool_size: ", out);
    }
    strbuf_put(out, "  routes: ");
    put_urls(cluster, out);
    strbuf_put_char(out, '\n');
    put_tls(extra, "cluster", out);
    STRBUF_PUT(out, "  # Copy authorization, the URLs' logins, accounts and no_advertise, if ",
               extra->template_name, " has them.\n}\n");
}

static void put_gateway(const struct extra *extra, struct strbuf *out)
{
    char name[TEXT_BYTES];
    struct json_span gateway = json_get(extra->varz, "gateway");
    put_text("\ngateway {\n  name: ", extra->region, "\n", out);
    put_host(gateway, "host", "  host: ", out);
    copy_number(gateway, "port", "  port: ", out);
    if (json_has(gateway, "advertise")) {
        strbuf_put(out, "  advertise: $GATEWAY_ADDRESS  # write the HOST:PORT at which the other "
                        "region reaches this server\n");
    }
    strbuf_put(out,
               json_is_true(gateway, "reject_unknown") ? "  reject_unknown_cluster: true\n" : "");
    strbuf_put(out, "  gateways: [\n");
    for (struct json_list all = json_list(gateway, "gateways"); json_list_object(&all);) {
        if (json_get_text(all.item, "name", name, sizeof(name)) && json_has(all.item, "urls")) {
            put_text("    {name: ", name, ", urls: ", out);
            put_urls(all.item, out);
            strbuf_put(out, "}\n");
        }
    }
    strbuf_put(out, "  ]\n");
    put_tls(extra, "gateway", out);
    STRBUF_PUT(out, "  # Copy authorization, the URLs' logins and each gateway's own tls, if ",
               extra->template_name, " has them.\n}\n");
}

enum fs_status setup_extra_put(const char *region, struct json_span replies, struct strbuf *out,
                               struct err *err)
{
    struct extra extra = {.region = region, .replies = replies};
    find_template(&extra);
    if (extra.varz.text == NULL) {
        return err_set(err, ST_NOT_FOUND,
                       "no JetStream server of %s that has routes and a gateway responded to VARZ",
                       region);
    }
    put_instructions(&extra, out);
    put_identity(&extra, out);
    put_jetstream(&extra, out);
    put_cluster(&extra, out);
    put_gateway(&extra, out);
    return ST_OK;
}

enum fs_status setup_extra_query(struct api *api, const char *region, struct strbuf *out,
                                 struct err *err)
{
    API_REPLY(reply);
    const struct api_request request = {.region = region,
                                        .is_system = true,
                                        .subject = SYS_PING_VARZ,
                                        .wait_ns = VARZ_WAIT_NS,
                                        .is_gathered = true};
    TRY(api_read(api, &request, &reply, err));
    return setup_extra_put(region, json_span_buf(&reply.body), out, err);
}
