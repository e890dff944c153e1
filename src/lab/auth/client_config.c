/*
 * client_config.c - farshore's configuration for a lab, and contexts for the nats CLI.
 *
 * How:   the default lab names its logins in each region. Any other lab names them once, in the
 *        shared `nats` section and as lists, so that both forms of the configuration are in use.
 * Rules: the operator's URLs go through the proxy as the site `here`, and a gate's as its own region.
 *        The configurations hold no secret.
 * See:   docs/reference/configuration.md; docs/tasks/lab.md
 */
#include "client_config.h"

#include <stdio.h>

#include "farshore/base/file.h"
#include "lab/env/dns.h"
#include "login.h"

static bool has_shared_section(const struct lab_layout *layout)
{
    return layout->has_operator || layout->has_tls || layout->extra_accounts > 0;
}

static void put_login(struct strbuf *out, const struct lab_layout *layout, const char *lead,
                      const char *user)
{
    struct lab_login login;
    char path[LOGIN_PATH_BYTES];

    login_of_user(layout, user, &login);
    if (layout->has_operator) {
        strbuf_printf(out, "%s {creds_file: ", lead);
        strbuf_put_json(out, login.creds);
    } else {
        (void)snprintf(path, sizeof(path), "%s/password.%s", layout->dir, user);
        strbuf_printf(out, "%s {user: %s, password_file: ", lead, user);
        strbuf_put_json(out, path);
    }
    strbuf_put(out, "}\n");
}

static void begin_shared_section(struct strbuf *out, const struct lab_layout *layout)
{
    struct lab_login login;

    strbuf_put(out, "nats:\n");
    if (layout->has_tls) {
        login_of_user(layout, "view", &login);
        strbuf_put(out, "  tls: {ca: ");
        strbuf_put_json(out, login.ca);
        strbuf_put(out, "}\n");
    }
}

static void put_app_logins(struct strbuf *out, const struct lab_layout *layout)
{
    strbuf_put(out, "    app:\n");
    for (int i = 0; i < layout_account_count(layout); i++) {
        put_login(out, layout, "      -", lab_accounts[i].app_user);
    }
}

static void put_shared_section(struct strbuf *out, const struct lab_layout *layout)
{
    begin_shared_section(out, layout);
    put_login(out, layout, "  view:", "view");
    strbuf_put(out, "  observe:\n");
    for (int i = 0; i < layout_account_count(layout); i++) {
        put_login(out, layout, "    -", lab_accounts[i].observe_user);
    }
    strbuf_put(out, "  operator:\n");
    put_login(out, layout, "    sys:", "sys");
    put_app_logins(out, layout);
}

static void begin_region(struct strbuf *out, const struct lab_layout *layout, int region,
                         const char *address, enum lab_port port)
{
    const struct lab_region *at = &layout->regions[region];

    strbuf_printf(out, "  - name: %s\n    role: %s\n", at->name, at->role);
    if (layout_domain(layout, region) != NULL) {
        strbuf_printf(out, "    domain: %s\n", layout_domain(layout, region));
    }
    strbuf_put(out, "    nats:\n      urls: [");
    for (int n = 0; n < at->node_count; n++) {
        strbuf_printf(out, "%s\"%s://%s:%d\"", n > 0 ? ", " : "", login_scheme(layout), address,
                      layout_node_port(layout, at->first_node + n, port));
    }
    strbuf_put(out, "]\n");
}

static void put_region(struct strbuf *out, const struct lab_layout *layout, int region)
{
    begin_region(out, layout, region, "127.0.0.1", LAB_PORT_WAN_CLIENT);
    if (!has_shared_section(layout)) {
        put_login(out, layout, "      view:", "view");
        put_login(out, layout, "      observe:", "observe");
        strbuf_put(out, "      operator:\n");
        put_login(out, layout, "        sys:", "sys");
        put_login(out, layout, "        app:", "app");
    }
    if (region < LAB_ENDPOINTS) {
        strbuf_printf(out,
                      "    probes: [{name: api, url: \"http://127.0.0.1:%d/healthz\", "
                      "expect: 200,\n"
                      "              interval: 1s, timeout: 1500ms, slow: 1s}]\n",
                      layout_endpoint_wan_port(layout, region));
    }
}

/* A lab without an arbiter has none on purpose, so it is calm until a fault. */
static void put_failover(struct strbuf *out, const struct lab_layout *layout)
{
    strbuf_printf(out, "failover: {keep_names: %s%s}\n", layout->keeps_names ? "true" : "false",
                  layout->topology == LAB_TOPOLOGY_3_3
                      ? ", accept_two_regions: this lab has no third site"
                      : "");
}

static enum fs_status write_gate_config(const struct lab_layout *layout, int own, struct err *err)
{
    char address[LAB_NAME_BYTES], name[2 * LAB_NAME_BYTES];
    struct strbuf out;

    strbuf_init(&out, alloc_heap());
    strbuf_put(&out,
               "# Written by `farshore lab up`, for a region's gates and watchers.\nversion: 1\n");
    begin_shared_section(&out, layout);
    if (layout->has_gate) {
        put_login(&out, layout, "  view:", "gate");
        strbuf_put(&out, "lock: {region: rg2}\n");
    } else {
        strbuf_put(&out, "  operator:\n");
        put_app_logins(&out, layout);
    }
    strbuf_put(&out, "regions:\n");
    layout_exit_address(own, address);
    for (int i = 0; i < layout->region_count; i++) {
        begin_region(&out, layout, i, i == own ? "127.0.0.1" : address,
                     i == own ? LAB_PORT_CLIENT : LAB_PORT_WAN_CLIENT);
    }
    (void)snprintf(name, sizeof(name), "gate-%s.yaml", layout->regions[own].name);
    return dir_write_text(layout->dir, name, &out, err);
}

enum fs_status client_config_write(const struct lab_layout *layout, struct err *err)
{
    struct strbuf out;
    if (layout_has_dns(layout)) {
        TRY(dir_write(layout->dir, "password.dns", LAB_DNS_KEY, sizeof(LAB_DNS_KEY) - 1, err));
    }
    if (layout_has_dns(layout)) {
        TRY(dir_write(layout->dir, "password.tsig", LAB_TSIG_KEY, sizeof(LAB_TSIG_KEY) - 1, err));
    }
    for (int i = 0; layout->has_watchers && i < LAB_ENDPOINTS; i++) {
        TRY(write_gate_config(layout, i, err));
    }
    strbuf_init(&out, alloc_heap());
    strbuf_put(&out, "# Written by `farshore lab up`; the URLs go through the lab's proxy.\n"
                     "version: 1\n"
                     "name: lab\n");
    if (has_shared_section(layout)) {
        put_shared_section(&out, layout);
    }
    strbuf_put(&out, "regions:\n");
    for (int i = 0; i < layout->region_count; i++) {
        put_region(&out, layout, i);
    }
    strbuf_printf(&out,
                  "controls: [{name: lab, tcp: \"127.0.0.1:%d\", interval: 1s, timeout: 1500ms}]\n"
                  "verdict: {hold: 10s, clear: 10s}\n"
                  "objectives: {api_rto: 5m, stream_rto: 15m, rpo: 5m, lag_warn: 3m}\n",
                  layout_control_port(layout));
    /* Across domains each region has a lock, and each mirror already has its origin's name. */
    if (layout_jetstreams(layout) == 1) {
        strbuf_put(&out, "lock: {region: rg2}\n");
        put_failover(&out, layout);
    }
    if (layout_has_dns(layout)) {
        dns_put_config(&out, layout);
    }
    return dir_write_text(layout->dir, "farshore.yaml", &out, err);
}

static enum fs_status write_context(const struct lab_layout *layout, const char *folder,
                                    int account, int region, struct err *err)
{
    const char *user = account == LAB_SYSTEM_ACCOUNT ? "sys" : lab_accounts[account].app_user;
    struct lab_login login;
    struct strbuf out;
    char urls[LOGIN_URLS_BYTES];
    char name[64];

    login_of_user(layout, user, &login);
    login_urls(layout, region, 1, LAB_PORT_WAN_CLIENT, urls);
    strbuf_init(&out, alloc_heap());
    strbuf_printf(&out, "{\n  \"description\": \"farshore lab: account %s in %s\",\n",
                  accounts_name(account), layout->regions[region].name);
    strbuf_printf(&out, "  \"url\": \"%s\",\n", urls);
    if (layout->has_operator) {
        strbuf_put(&out, "  \"creds\": ");
        strbuf_put_json(&out, login.creds);
    } else {
        strbuf_printf(&out, "  \"user\": \"%s\",\n  \"password\": \"%s\"", user, user);
    }
    if (layout->has_tls) {
        strbuf_put(&out, ",\n  \"ca\": ");
        strbuf_put_json(&out, login.ca);
    }
    strbuf_put(&out, "\n}\n");
    (void)snprintf(name, sizeof(name), "%s-%s.json", user, layout->regions[region].name);
    return dir_write_text(folder, name, &out, err);
}

enum fs_status client_contexts_write(const struct lab_layout *layout, struct err *err)
{
    char folder[LAB_PATH_BYTES];
    enum fs_status status = dir_make_below(folder, sizeof(folder), layout->dir, "nats", err);

    if (status == ST_OK) {
        status = dir_make_below(folder, sizeof(folder), layout->dir, "nats/context", err);
    }
    for (int region = 0; region < layout->region_count; region++) {
        for (int i = LAB_SYSTEM_ACCOUNT; i < layout_account_count(layout) && status == ST_OK; i++) {
            status = write_context(layout, folder, i, region, err);
        }
    }
    return status;
}
