/*
 * setup_link.c - print what two JetStream domains need from the servers' own configuration.
 *
 * Facts: a server applies subject mappings to what clients and leaf nodes send, but not to its own
 *        requests. So the standby's mirrors reach the real primary while its clients are mapped. A
 *        third hub receives those requests from a leaf node, and would map them.
 * See:   core/formats/domain_access.h; docs/variants/domains.md "The link"; tests/integration/domains/setup.py
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/core/formats/domain_access.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/setup/setup_advice.h"

#define SCRIPT_START "set -e\naccount=${1:?usage: sh FILE ACCOUNT}\n"

/* What follows $JS.DOMAIN.API., and where a server maps it for its own domain. */
static const char *const api_mappings[][2] = {
    {"INFO", JS_ACCOUNT_INFO},
    {"STREAM.>", JS_API_STREAM ">"},
    {"CONSUMER.>", JS_API_CONSUMER ">"},
    {"DIRECT.>", JS_API "DIRECT.>"},
    {"$KV.>", "$KV.>"},
};

void setup_advise_link(const struct setup_domains *domains, bool is_nsc, struct strbuf *out)
{
    TEXT_BUF_IN(subjects, out->alloc);
    domain_put_link_subjects(domains->primary, domains->standby, &subjects);
    strbuf_put(out, is_nsc ? "#!/bin/sh\n" : "");
    strbuf_put(
        out,
        "# The user with which a leaf node connects to its hub, for each account that has\n"
        "# streams. It lets only mirrors through, in both directions, which is the fence of a\n"
        "# failover. Where both regions are leaves of a third hub, both need such a user.\n");
    if (is_nsc) {
        strbuf_put(
            out,
            "# Run this where nsc has the keys of the hub's account. Then name leaf-link.creds\n"
            "# as `credentials` in the leaf's leafnodes.remotes, and restart its "
            "servers.\n" SCRIPT_START "nsc add user --account \"$account\" --name leaf-link");
        setup_put_nsc_subjects(out, "--allow-pub", subjects.text);
        setup_put_nsc_subjects(out, "--allow-sub", subjects.text);
        strbuf_put(out, "\nnsc generate creds --account \"$account\" --name leaf-link "
                        "--output-file leaf-link.creds\n");
    } else {
        strbuf_put(
            out,
            "# Give this to that user in the hub's `accounts` block (the users of\n"
            "# leafnodes.authorization cannot have permissions), and restart the hub's servers.\n"
            "      permissions: {\n");
        setup_put_conf_subjects(out, "publish", subjects.text);
        setup_put_conf_subjects(out, "subscribe", subjects.text);
        strbuf_put(out, "      }\n");
    }
    strbuf_put(
        out,
        "\n# An application that updates a stream, as CreateOrUpdateStream and\n"
        "# CreateOrUpdateKeyValue do, promotes a mirror or undoes a fence. Deny that to each\n"
        "# application user in both regions, once its start-up code no longer makes such calls:\n"
        "#   ");
    domain_put_update_denial(is_nsc, NULL, NULL, out);
    strbuf_put_char(out, '\n');
    out->has_failed = out->has_failed || subjects.has_failed;
}

static void put_mapping(const char *domain, size_t index, bool is_nsc, struct strbuf *out)
{
    const char *from = JS_SUBJECT(JS_PREFIX, domain, "API", api_mappings[index][0]);
    if (is_nsc) {
        strbuf_put(out, "map ");
        strbuf_put_shell(out, from);
        strbuf_printf(out, " '%s'\n", api_mappings[index][1]);
    } else {
        strbuf_put(out, "      ");
        setup_put_conf_text(out, from, strlen(from));
        strbuf_printf(out, ": \"%s\"\n", api_mappings[index][1]);
    }
}

void setup_advise_mapping(const struct setup_domains *domains, bool is_nsc, struct strbuf *out)
{
    strbuf_put(out, is_nsc ? "#!/bin/sh\n" : "");
    strbuf_put(
        out,
        "# Lets applications that name the primary's JetStream domain use the standby after a\n"
        "# failover. Apply it now, and leave it in place: mirrors still reach the real primary.\n"
        "# Clients of the standby that name that domain then always get the standby's streams.\n");
    if (is_nsc) {
        strbuf_put(
            out, "# Run `sh FILE ACCOUNT` where nsc has the operator's key, and push the account "
                 "to the\n"
                 "# standby. The primary may have the same account. A third hub must not, or the\n"
                 "# standby's mirrors cannot reconnect. If it has, apply this only after a "
                 "failover, and\n"
                 "# before the failback run `sh FILE ACCOUNT remove` and push the account "
                 "again.\n" SCRIPT_START "action=${2:-add}\n"
                 "map() {\n"
                 "  case $action in\n"
                 "  add) nsc add mapping --account \"$account\" --from \"$1\" --to \"$2\" ;;\n"
                 "  remove) nsc delete mapping --account \"$account\" --from \"$1\" ;;\n"
                 "  *) echo 'usage: sh FILE ACCOUNT [remove]' >&2; exit 64 ;;\n"
                 "  esac\n"
                 "}\n");
    } else {
        strbuf_put(out,
                   "# Add it to each account that has streams, on the standby's servers only, and\n"
                   "# reload them. An account has one `mappings` block.\n"
                   "    mappings: {\n");
    }
    for (size_t i = 0; i < ARRAY_COUNT(api_mappings); i++) {
        put_mapping(domains->primary, i, is_nsc, out);
    }
    strbuf_put(out, is_nsc ? "" : "    }\n");
}
