/*
 * dns.c - the lab's DNS servers: their files, their commands, and farshore's `dns` configuration.
 *
 * Why:   an outage lasts until DNS has changed and caches have expired; only real servers show
 *        that.
 * How:   a shell changes into DIR/dns and execs the server, so that no socket's path is too long. A
 *        zone is loaded once, before its server's first start.
 * Rules: loopback only. The resolver queries every authoritative server, so clients see one that
 *        lags, and it retries a dead one within seconds. ns3 has PowerDNS's default caches, which
 *        must be flushed after a change through ns1.
 * See:   docs/tasks/lab.md "DNS"; scripts/dns-servers
 */
#include "dns.h"

#include <stdio.h>

#include "farshore/base/array.h"
#include "farshore/base/file.h"

#define HOSTS_MAX 2

static const struct dns_zone {
    const char *name;
    const char *provider; /* as the configuration calls it */
    const char *file;     /* the initial zone file */
    enum lab_dns primary; /* where it is changed */
    bool is_on[LAB_DNS_MAX];
    const char *hosts[HOSTS_MAX];
} zones[] = {
    {.name = LAB_ZONE,
     .provider = "main",
     .file = "zone.db",
     .primary = LAB_DNS_PRIMARY,
     .is_on = {[LAB_DNS_PRIMARY] = true, [LAB_DNS_SECONDARY] = true, [LAB_DNS_NODE] = true},
     .hosts = {LAB_API_HOST, LAB_NATS_HOST}},
    {.name = LAB_UPDATES_ZONE,
     .provider = "updates",
     .file = "dyn.db",
     .primary = LAB_DNS_SECONDARY,
     .is_on = {[LAB_DNS_SECONDARY] = true},
     .hosts = {LAB_WEB_HOST}},
};
#define ZONE_COUNT ARRAY_COUNT(zones)

int dns_api_port(const struct lab_layout *layout, enum lab_dns which)
{
    return which == LAB_DNS_PRIMARY ? layout_dns_port(layout, LAB_DNS_API)
           : which == LAB_DNS_NODE  ? layout_dns_port(layout, LAB_DNS_NODE_API)
                                    : 0;
}

typedef void put_config(struct strbuf *out, const struct lab_layout *layout);

static void put_powerdns(struct strbuf *out, const struct lab_layout *layout, enum lab_dns which)
{
    strbuf_printf(out,
                  "module-dir=%s/lib/pdns\nlaunch=gsqlite3\ngsqlite3-database=zones.sqlite3\n"
                  "gsqlite3-pragma-synchronous=0\nsocket-dir=.\nlocal-address=127.0.0.1\n"
                  "local-port=%d\nallow-axfr-ips=127.0.0.1\n",
                  layout->dns_servers, layout_dns_port(layout, which));
    strbuf_printf(out,
                  "api=yes\napi-key=" LAB_DNS_KEY "\nwebserver=yes\nwebserver-address=127.0.0.1\n"
                  "webserver-port=%d\nwebserver-allow-from=127.0.0.1\n",
                  dns_api_port(layout, which));
}

static void put_primary(struct strbuf *out, const struct lab_layout *layout)
{
    put_powerdns(out, layout, LAB_DNS_PRIMARY);
    strbuf_printf(out, "primary=yes\nonly-notify=\nalso-notify=127.0.0.1:%d\n",
                  layout_dns_port(layout, LAB_DNS_SECONDARY));
}

static void put_node(struct strbuf *out, const struct lab_layout *layout)
{
    put_powerdns(out, layout, LAB_DNS_NODE);
}

static void put_secondary(struct strbuf *out, const struct lab_layout *layout)
{
    strbuf_printf(
        out,
        "options {\n  directory \".\"; pid-file none; session-keyfile none; lock-file none;\n"
        "  listen-on port %d { 127.0.0.1; }; listen-on-v6 { none; };\n"
        "  recursion no; dnssec-validation no; notify no; max-retry-time 1;\n"
        "  allow-transfer { 127.0.0.1; }; allow-notify { 127.0.0.1; };\n};\ncontrols { };\n",
        layout_dns_port(layout, LAB_DNS_SECONDARY));
    strbuf_printf(out,
                  "zone \"" LAB_ZONE "\" {\n  type secondary; file \"copy.db\";\n"
                  "  primaries port %d { 127.0.0.1; };\n};\n",
                  layout_dns_port(layout, LAB_DNS_PRIMARY));
    strbuf_put(out, "key \"" LAB_TSIG_NAME "\" { algorithm hmac-sha256; secret \"" LAB_TSIG_KEY
                    "\"; };\n"
                    "zone \"" LAB_UPDATES_ZONE "\" {\n  type primary; file \"updates.db\";\n"
                    "  allow-update { key \"" LAB_TSIG_NAME "\"; };\n};\n");
}

static void put_resolver(struct strbuf *out, const struct lab_layout *layout)
{
    strbuf_printf(out,
                  "server:\n  interface: 127.0.0.1@%d\n  directory: \"\"\n  chroot: \"\"\n"
                  "  username: \"\"\n  pidfile: \"\"\n  use-syslog: no\n  do-ip6: no\n"
                  "  do-not-query-localhost: no\n  module-config: \"iterator\"\n  num-threads: 1\n"
                  "  local-zone: \"test.\" nodefault\n  infra-host-ttl: 2\n"
                  "  infra-keep-probing: yes\nremote-control:\n  control-enable: no\n",
                  layout_dns_port(layout, LAB_DNS_RESOLVER));
    for (size_t zone = 0; zone < ZONE_COUNT; zone++) {
        strbuf_printf(out, "stub-zone:\n  name: \"%s\"\n", zones[zone].name);
        for (int i = 0; i < LAB_DNS_MAX; i++) {
            if (zones[zone].is_on[i]) {
                strbuf_printf(out, "  stub-addr: 127.0.0.1@%d\n",
                              layout_dns_port(layout, (enum lab_dns)i));
            }
        }
    }
}

/* $1 is the lab's directory, $2 the folder of the servers. */
static const struct {
    const char *kind;
    const char *file;
    put_config *put;
    const char *script;
} servers[LAB_DNS_MAX] = {
    [LAB_DNS_PRIMARY] = {.kind = "powerdns",
                         .file = "pdns.conf",
                         .put = put_primary,
                         .script = "set -e; cd \"$1/dns\"; PATH=\"$2/bin:$PATH\"\n"
                                   "if [ ! -e is-filled ]; then\n"
                                   "  cp \"$2/share/empty.sqlite3\" zones.sqlite3\n"
                                   "  pdnsutil --config-dir=. load-zone " LAB_ZONE " zone.db\n"
                                   "  pdnsutil --config-dir=. set-kind " LAB_ZONE " primary\n"
                                   "  pdnsutil --config-dir=. set-meta " LAB_ZONE
                                   " SOA-EDIT-API INCREASE\n"
                                   "  : >is-filled\n"
                                   "fi\n"
                                   "exec pdns_server --config-dir=. --daemon=no --guardian=no "
                                   "--write-pid=no"},
    [LAB_DNS_SECONDARY] =
        {.kind = "bind",
         .file = "named.conf",
         .put = put_secondary,
         /* Wait for the primary: named would retry only after ten minutes. */
         .script = "cd \"$1/dns\" || exit 1\n"
                   "[ -e updates.db ] || cp dyn.db updates.db\n"
                   "port=$(sed -n 's/.*primaries port \\([0-9]*\\).*/\\1/p' named.conf)\n"
                   "for try in $(seq 100); do\n"
                   "  bash -c \"exec 3<>/dev/tcp/127.0.0.1/$port\" 2>/dev/null && break\n"
                   "  sleep 0.05\n"
                   "done\n"
                   "exec \"$2/bin/named\" -g -n 1 -c named.conf"},
    [LAB_DNS_NODE] = {.kind = "powerdns",
                      .file = "pdns-node.conf",
                      .put = put_node,
                      .script = "cd \"$1/dns\" || exit 1\n"
                                "for try in $(seq 400); do\n"
                                "  [ -e is-filled ] && break\n"
                                "  sleep 0.05\n"
                                "done\n"
                                "exec \"$2/bin/pdns_server\" --config-dir=. --config-name=node "
                                "--daemon=no --guardian=no --write-pid=no"},
    [LAB_DNS_RESOLVER] = {.kind = "unbound",
                          .file = "unbound.conf",
                          .put = put_resolver,
                          .script =
                              "cd \"$1/dns\" && exec \"$2/bin/unbound\" -d -p -c unbound.conf"},
};

const char *dns_kind(enum lab_dns which)
{
    return servers[which].kind;
}

void dns_put_names(struct json_out *out, enum lab_dns which)
{
    for (size_t zone = 0; zone < ZONE_COUNT; zone++) {
        bool is_known = which == LAB_DNS_RESOLVER || zones[zone].is_on[which];
        for (size_t i = 0; is_known && i < HOSTS_MAX && zones[zone].hosts[i] != NULL; i++) {
            strbuf_printf(json_out_key(out, NULL), "\"%s.\"", zones[zone].hosts[i]);
        }
    }
}

/* The initial zone, which points to the primary region. */
static void put_zone(struct strbuf *out, const struct dns_zone *zone)
{
    char address[LAB_NAME_BYTES];

    layout_address(0, address);
    strbuf_printf(out, "$ORIGIN %s\n$TTL 60\n@ IN SOA %s admin 1 60 5 86400 %d\n", zone->name,
                  layout_dns_name(zone->primary), LAB_TTL_S);
    for (int i = 0; i < LAB_DNS_MAX; i++) {
        const char *name = layout_dns_name((enum lab_dns)i);
        if (zone->is_on[i]) {
            strbuf_printf(out, "@ IN NS %s\n%s IN A 127.0.0.1\n", name, name);
        }
    }
    for (size_t i = 0; i < HOSTS_MAX && zone->hosts[i] != NULL; i++) {
        strbuf_printf(out, "%s. %d IN A %s\n", zone->hosts[i], LAB_TTL_S, address);
    }
}

static enum fs_status write_file(const char *dir, const char *name, struct strbuf *text,
                                 struct err *err)
{
    enum fs_status status = text->has_failed ? err_set(err, ST_NO_MEMORY, "%s: out of memory", name)
                                             : dir_write(dir, name, text->text, text->length, err);

    strbuf_reset(text);
    return status;
}

static enum fs_status write_files(const struct lab_layout *layout, enum lab_dns which,
                                  struct err *err)
{
    char dir[LAB_PATH_BYTES + 8];

    (void)snprintf(dir, sizeof(dir), "%s/dns", layout->dir);
    TEXT_BUF(text);
    TRY(dir_make_private(dir, err));
    for (size_t i = 0; i < ZONE_COUNT; i++) {
        put_zone(&text, &zones[i]);
        TRY(write_file(dir, zones[i].file, &text, err));
    }
    servers[which].put(&text, layout);
    return write_file(dir, servers[which].file, &text, err);
}

enum fs_status dns_start(const struct lab_layout *layout, enum lab_dns which,
                         struct process_id *out, struct err *err)
{
    const char *name = layout->nodes[layout->node_count + (int)which].name;
    char log[LAB_PATH_BYTES + 64];
    const char *argv[] = {"sh", "-c", servers[which].script, name, layout->dir, layout->dns_servers,
                          NULL};
    struct process_spawn spawn = {.path = "/bin/sh",
                                  .argv = argv,
                                  .stdin_fd = -1,
                                  .stdout_fd = -1,
                                  .stderr_fd = -1,
                                  .log_path = log};

    (void)snprintf(log, sizeof(log), "%s/logs/%s.log", layout->dir, name);
    TRY(write_files(layout, which, err));
    return process_spawn(&spawn, name, out, err);
}

/* End a provider's entry: , zone: ZONE, servers: ["127.0.0.1:PORT", …], key_file: "DIR/FILE"} */
static void put_provider_end(struct strbuf *out, const struct lab_layout *layout,
                             const struct dns_zone *zone, const char *key_file)
{
    char path[LAB_PATH_BYTES + 32];
    const char *before = "";

    strbuf_printf(out, ", zone: %s,\n       servers: [", zone->name);
    for (int i = 0; i < LAB_DNS_MAX; i++) {
        if (zone->is_on[i]) {
            strbuf_printf(out, "%s\"127.0.0.1:%d\"", before,
                          layout_dns_port(layout, (enum lab_dns)i));
            before = ", ";
        }
    }
    (void)snprintf(path, sizeof(path), "%s/%s", layout->dir, key_file);
    strbuf_put(out, "], key_file: ");
    strbuf_put_json(out, path);
    strbuf_put(out, "}\n");
}

static void put_record(struct strbuf *out, const struct lab_layout *layout,
                       const struct dns_zone *zone, const char *host)
{
    char address[LAB_NAME_BYTES];

    strbuf_printf(out, "    - {name: %s., type: A, provider: %s, targets: {", host, zone->provider);
    for (int region = 0; region < LAB_ENDPOINTS; region++) {
        layout_address(region, address);
        strbuf_printf(out, "%s%s: [%s]", region > 0 ? ", " : "", layout->regions[region].name,
                      address);
    }
    strbuf_put(out, "}}\n");
}

void dns_put_config(struct strbuf *out, const struct lab_layout *layout)
{
    strbuf_printf(out,
                  "dns:\n  resolvers: [\"127.0.0.1:%d\"]\n  providers:\n"
                  "    - {name: %s, type: powerdns, url: \"http://127.0.0.1:%d\", "
                  "peers: [\"http://127.0.0.1:%d\"]",
                  layout_dns_port(layout, LAB_DNS_RESOLVER), zones[0].provider,
                  layout_dns_port(layout, LAB_DNS_API), layout_dns_port(layout, LAB_DNS_NODE_API));
    put_provider_end(out, layout, &zones[0], "password.dns");
    strbuf_printf(out,
                  "    - {name: %s, type: rfc2136, url: \"dns://127.0.0.1:%d\", "
                  "key_name: " LAB_TSIG_NAME,
                  zones[1].provider, layout_dns_port(layout, LAB_DNS_SECONDARY));
    put_provider_end(out, layout, &zones[1], "password.tsig");
    strbuf_put(out, "  records:\n");
    for (size_t zone = 0; zone < ZONE_COUNT; zone++) {
        for (size_t i = 0; i < HOSTS_MAX && zones[zone].hosts[i] != NULL; i++) {
            put_record(out, layout, &zones[zone], zones[zone].hosts[i]);
        }
    }
}
