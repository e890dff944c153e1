/*
 * discovery_yaml.c - what was discovered, as a commented configuration.
 *
 * Rules: no secret: a login only says where its secret is. Values from outside are
 *        written as quoted strings, and names in comments too, so that they cannot end a line.
 * See:   docs/reference/configuration.md; tests/unit/discovery/test_discovery.c
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/config/config_edit.h"
#include "farshore/config/config_schema.h"
#include "farshore/discovery/discovery.h"

/* A JSON string is a double-quoted YAML scalar, but for the characters that only YAML restricts. */
void discovery_put_quoted(struct strbuf *out, const char *text)
{
    TEXT_BUF_IN(json, out->alloc);
    strbuf_put_json(&json, text);
    for (size_t at = 0; at < json.length;) {
        uint32_t code = 0;
        size_t bytes = text_decode(json.text + at, json.length - at, &code);
        bool is_special = bytes == 0 || (code >= 0x7f && code < 0xa0) || code == 0x2028 ||
                          code == 0x2029 || code == 0xfeff || code == 0xfffe || code == 0xffff;
        if (is_special) {
            strbuf_printf(out, "\\u%04x", bytes == 0 ? 0xfffdu : (unsigned)code);
        } else {
            strbuf_put_bytes(out, json.text + at, bytes);
        }
        at += bytes > 0 ? bytes : 1;
    }
    out->has_failed = out->has_failed || json.has_failed;
}

/* One member of a flow mapping that the caller has opened; nothing when the value is NULL. */
static void put_member(struct strbuf *out, const char *key, const char *suffix, const char *value)
{
    if (value != NULL) {
        bool is_first = out->length > 0 && out->text[out->length - 1] == '{';
        strbuf_printf(out, "%s%s%s: ", is_first ? "" : ", ", key, suffix);
        discovery_put_quoted(out, value);
    }
}

static void put_secret(struct strbuf *out, const char *key, const struct config_secret *secret)
{
    static const char *const suffixes[] = {[SECRET_NONE] = "",
                                           [SECRET_INLINE] = "",
                                           [SECRET_FILE] = "_file",
                                           [SECRET_ENV] = "_env",
                                           [SECRET_COMMAND] = "_command"};
    put_member(out, key, suffixes[secret->source], secret->text);
}

static void put_login(struct strbuf *out, const char *indent, const char *prefix,
                      const struct discovery_login *login)
{
    const struct config_login *source = &login->source;
    strbuf_printf(out, "%s%s{%s", indent, prefix, source->is_anonymous ? "anonymous: true" : "");
    put_member(out, "context", "", source->context);
    put_secret(out, "user", &source->user);
    put_secret(out, "password", &source->password);
    put_secret(out, "token", &source->token);
    put_secret(out, "nkey", &source->nkey);
    put_secret(out, "creds", &source->creds);
    if (login->use == DISCOVERY_SYSTEM) {
        strbuf_put(out, "}  " CONFIG_NOTE_SYSTEM "\n");
    } else if (login->account.key[0] == '\0') {
        strbuf_put(out, "}  # its account is unknown\n");
    } else {
        strbuf_put(out, "}  " CONFIG_NOTE_ACCOUNT);
        discovery_put_quoted(out, login->account.name);
        strbuf_put(out, "\n");
    }
}

static size_t count_app_logins(const struct discovery *found, size_t jetstream)
{
    size_t count = 0;
    for (size_t i = 0; i < found->login_count; i++) {
        const struct discovery_login *login = &found->logins[i];
        count += login->use == DISCOVERY_APP && login->jetstream == jetstream ? 1 : 0;
    }
    return count;
}

static void put_app_logins(const struct discovery *found, size_t jetstream, const char *indent,
                           const char *prefix, struct strbuf *out)
{
    for (size_t i = 0; i < found->login_count; i++) {
        const struct discovery_login *login = &found->logins[found->order[i]];
        if (login->use == DISCOVERY_APP && login->jetstream == jetstream) {
            put_login(out, indent, prefix, login);
        }
    }
}

/* The members of a `nats` mapping. */
static void put_logins(const struct discovery *found, size_t jetstream, const char *indent,
                       struct strbuf *out)
{
    const struct discovery_login *system = discovery_system_login(found, jetstream);
    if (found->tls.place.line != 0) {
        strbuf_printf(out, "%stls: {%s", indent,
                      found->tls.is_first ? "handshake_first: true" : "");
        put_member(out, "ca", "", found->tls.ca);
        put_member(out, "cert", "", found->tls.cert);
        put_member(out, "key", "", found->tls.key);
        strbuf_put(out, "}\n");
    }
    if (system != NULL) {
        put_login(out, indent, "view: ", system);
    }
    if (count_app_logins(found, jetstream) == 0) {
        strbuf_printf(out,
                      "%s# A failover also needs a login for each application account:\n"
                      "%s# observe: [{context: APP}]\n"
                      "%s# operator: {sys: {context: SYS}, app: [{context: APP}]}\n",
                      indent, indent, indent);
        return;
    }
    strbuf_printf(out, "%sobserve:  " CONFIG_NOTE_FIRST "\n", indent);
    put_app_logins(found, jetstream, indent, "  - ", out);
    strbuf_printf(out, "%soperator:\n", indent);
    if (system != NULL) {
        put_login(out, indent, "  sys: ", system);
    }
    strbuf_printf(out, "%s  app:\n", indent);
    put_app_logins(found, jetstream, indent, "    - ", out);
}

static void put_nats(const struct discovery *found, struct strbuf *out)
{
    strbuf_put(out, "\n# The logins of every region. A context gives its credentials and TLS "
                    "settings.\nnats:\n");
    put_logins(found, 0, "  ", out);
}

static void put_url_list(struct strbuf *out, const struct discovery_urls *urls)
{
    strbuf_put(out, "urls: [");
    for (size_t i = 0; i < urls->count; i++) {
        strbuf_put(out, i > 0 ? ", " : "");
        discovery_put_quoted(out, urls->rows[i]);
    }
    strbuf_put(out, urls->count > 0 ? "]" : "\"nats://HOST:4222\"]");
}

static void put_urls(struct strbuf *out, const char *prefix, const struct discovery_urls *urls)
{
    strbuf_printf(out, "%snats: {", prefix);
    put_url_list(out, urls);
    strbuf_put(out, "}\n");
}

static void put_domain(const struct discovery *found, struct strbuf *out,
                       const struct discovery_region *region)
{
    size_t jetstream = discovery_jetstream_of(found, region);
    if (discovery_is_across_domains(found)) {
        strbuf_put(out, "    domain: ");
        discovery_put_quoted(out, region->domain);
        strbuf_put(out, "\n");
    }
    strbuf_put(out, "    nats:\n      ");
    put_url_list(out, &region->urls);
    strbuf_put(out, "\n");
    if (region->servers == 0 && discovery_system_login(found, jetstream) == NULL) {
        strbuf_put(out, "      # This region did not answer, so these are the other region's "
                        "logins: replace them.\n");
        jetstream = 1; /* the only region that answered */
    }
    put_logins(found, jetstream, "      ", out);
}

static void put_region(const struct discovery *found, struct strbuf *out,
                       const struct discovery_region *region)
{
    strbuf_put(out, "  - name: ");
    discovery_put_quoted(out, region->name);
    strbuf_printf(out, "\n    role: %s  # %s%s\n", name_of(&names_region_role, region->role),
                  region->is_guess ? "A GUESS, check it: " : "", region->why);
    if (discovery_jetstream_of(found, region) != 0) {
        put_domain(found, out, region);
        return;
    }
    if (region->urls.count > 0) {
        put_urls(out, "    ", &region->urls);
        return;
    }
    strbuf_put(out,
               region->servers == 0
                   ? "    # No server of this region answered, so its client URLs are unknown.\n"
               : found->has_no_system_account
                   ? "    # None of the given URLs leads to this region.\n"
                   : "    # The URLs that this region advertises did not work from here.\n");
    strbuf_put(out,
               "    # It is queried through the other regions until you add its URLs, as in\n");
    put_urls(out, "    #   ", &region->advertised);
    strbuf_put(out, "    nats: {}\n");
}

/* Returns true if the lock is in the only standby, which is the default. */
static bool put_regions(const struct discovery *found, struct strbuf *out)
{
    bool is_lock_default = true;
    strbuf_put(out, "\nregions:  # each has the name of its NATS cluster\n");
    for (const struct discovery_region *region = discovery_next_region(found, NULL); region != NULL;
         region = discovery_next_region(found, region)) {
        put_region(found, out, region);
        bool has_lock = strcmp(region->name, found->lock_region) == 0;
        is_lock_default = is_lock_default && has_lock == (region->role == ROLE_STANDBY);
    }
    return is_lock_default;
}

static void put_super_cluster(const struct discovery *found, struct strbuf *out)
{
    put_nats(found, out);
    if (!put_regions(found, out)) {
        strbuf_put(out, "\nlock: {");
        put_member(out, "region", "", found->lock_region);
        strbuf_put(out, "}  # where the lock bucket is\n");
    }
}

static void put_template(const struct discovery *found, struct strbuf *out)
{
    strbuf_put(out, "\n# No server was queried: this is a template, and nothing in it is real.\n");
    put_nats(found, out);
    strbuf_put(out, "\nregions:  # each has the name of its NATS cluster\n"
                    "  - name: \"rg1\"\n"
                    "    role: primary  # primary, standby or arbiter\n"
                    "    nats: {urls: [\"nats://rg1.example.org:4222\"]}\n"
                    "  - name: \"rg2\"\n"
                    "    role: standby\n"
                    "    nats: {urls: [\"nats://rg2.example.org:4222\"]}\n");
}

static void put_failover(const struct discovery *found, struct strbuf *out)
{
    strbuf_put(
        out,
        discovery_is_across_domains(found)
            ? "\n# With keep_names, a mirror whose name differs from its origin's gets the "
              "origin's name.\n"
            : "\n# With keep_names, streams get their own names back in the standby, so that\n"
              "# consumers, KV buckets and object stores work unchanged. A failover deletes the\n"
              "# dead origins for that: install the gates, or run `farshore setup "
              "--tail-mirrors`.\n");
    if (found->old_version[0] == '\0') {
        strbuf_put(out, "failover:\n  keep_names: true\n");
    } else {
        strbuf_put(out, "failover:\n  keep_names: false  # needs nats-server 2.10; a server runs ");
        discovery_put_quoted(out, found->old_version);
        strbuf_put(out, "\n");
    }
    if (found->accept_two_regions != NULL) {
        strbuf_put(out,
                   "  # No warning about the quorum, while a failover would leave one that lasts.\n"
                   "  accept_two_regions: ");
        discovery_put_quoted(out, found->accept_two_regions);
        strbuf_put(out, "\n");
    }
}

static void put_rest(struct strbuf *out)
{
    strbuf_put(out,
               "\n"
               "# A region may have health checks besides NATS:\n"
               "#   probes: [{name: api, url: \"https://api.example.org/healthz\", expect: 200}]\n"
               "\n"
               "# Addresses that answer whenever this machine's own network works.\n"
               "# controls: [{name: dns1, tcp: \"192.0.2.53:53\"}, {name: web, url: "
               "\"https://www.example.com/\"}]\n"
               "\n"
               "verdict: {hold: 60s, clear: 120s}  # the wait before DOWN, and before OK again\n"
               "objectives: {api_rto: 5m, stream_rto: 15m, rpo: 5m, lag_warn: 3m}\n"
               "\n"
               "# dns:\n"
               "#   resolvers: [system, 192.0.2.53]\n"
               "#   providers: [{name: main, type: powerdns, url: \"http://192.0.2.5:8081\", "
               "zone: example.org.,\n"
               "#                key_env: PDNS_KEY}]\n"
               "#   records:  # the only targets that a flip may write\n"
               "#     - {name: api.example.org., type: A, provider: main,\n"
               "#        targets: {rg1: [192.0.2.10], rg2: [198.51.100.10]}}\n");
}

/* The length of what the contexts' names begin with, such as "prod" of "prod-sys" and "prod-app". */
static size_t find_common_start(const struct discovery *found, const char **first)
{
    size_t length = 0;
    *first = NULL;
    for (size_t i = 0; i < found->login_count; i++) {
        const char *name = found->logins[i].source.context;
        if (name != NULL && *first == NULL) {
            *first = name;
            length = strlen(name);
        }
        while (name != NULL && length > 0 &&
               (strncmp(name, *first, length) != 0 || isalnum((unsigned char)name[length]) ||
                isalnum((unsigned char)(*first)[length]))) {
            length--;
        }
    }
    return length;
}

void discovery_put_name(const struct discovery *found, struct strbuf *out)
{
    const char *context = NULL;
    size_t length = find_common_start(found, &context);
    TEXT_BUF(name);
    strbuf_put_bytes(&name, length > 0 ? context : "", length);
    if (name.length == 0 || text_equal(name.text, "sys")) {
        strbuf_reset(&name);
        for (const struct discovery_region *region = discovery_next_region(found, NULL);
             region != NULL; region = discovery_next_region(found, region)) {
            STRBUF_PUT(&name, name.length > 0 ? "-" : "", region->name);
        }
    }
    bool is_valid =
        name.length > 0 && config_value_problem(KIND_TEXT, name.text, name.length) == NULL;
    strbuf_put(out, "name: ");
    discovery_put_quoted(out, is_valid ? name.text : "nats");
    strbuf_put(
        out, "  # on the screens and in each confirmation phrase; give each deployment its own\n");
}

void discovery_put_yaml(const struct discovery *found, struct strbuf *out)
{
    strbuf_put(out, "# farshore's configuration. `farshore config check` checks it, and\n"
                    "# `farshore config --help` explains every key.\n"
                    "version: 1\n"
                    "interval: 1s  # how often the servers are polled\n");
    if (found->has_no_system_account) {
        strbuf_put(out, "no_system_account: true  # servers and links are not available\n");
    }
    if (found->region_count == 0) {
        put_template(found, out);
    } else if (found->is_by_domain) {
        (void)put_regions(found, out);
    } else {
        put_super_cluster(found, out);
    }
    put_failover(found, out);
    put_rest(out);
}

enum fs_status discovery_parse(const struct strbuf *yaml, struct config *out)
{
    AUTO_FREE struct config_problems *problems = calloc(1, sizeof(*problems));
    memset(out, 0, sizeof(*out));
    if (problems == NULL || yaml->has_failed) {
        fputs("farshore: out of memory\n", stderr);
        return ST_NO_MEMORY;
    }
    enum fs_status status = config_parse(yaml->text, yaml->length, out, problems);
    problems->file = "the discovered configuration";
    config_print_problems(problems, false, stderr);
    return status;
}
