/*
 * discovery_report.c - what was discovered, and what the user should check, as text for people.
 */
#include <string.h>

#include "discovery_domains.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/views/view_topology.h"
#include "farshore/discovery/discovery.h"
#include "farshore/discovery/discovery_edges.h"

#define ACCOUNTS_LISTED 10

static const char *plural(size_t count)
{
    return count == 1 ? "" : "s";
}

static void put_region(const struct discovery *found, const struct discovery_region *region,
                       int width, struct strbuf *out)
{
    strbuf_printf(out, "  %-*s  %s%s  ", width, region->name,
                  name_of(&names_region_role, region->role), region->is_guess ? "?" : " ");
    if (discovery_jetstream_of(found, region) != 0) {
        strbuf_printf(out, "domain %s, ", region->domain);
    }
    if (region->servers == 0) {
        strbuf_put(out, "no server answers\n");
        return;
    }
    if (!found->has_no_system_account) {
        strbuf_printf(out, "%zu server%s, ", region->servers, plural(region->servers));
    }
    strbuf_printf(out, "%zu origin%s, %zu mirror%s, %zu URL%s\n", region->origins,
                  plural(region->origins), region->mirrors, plural(region->mirrors),
                  region->urls.count, plural(region->urls.count));
}

static void put_login(const struct discovery *found, const struct discovery_login *login,
                      struct strbuf *out)
{
    const struct discovery_account *account =
        discovery_find_account(found, login->jetstream, login->account.key);
    strbuf_printf(out, "  %s: ", login->label);
    if (login->jetstream > 0 && login->use != DISCOVERY_OUTSIDE) {
        strbuf_printf(out, "in %s, ", found->regions[login->jetstream - 1].name);
    }
    if (login->use == DISCOVERY_OUTSIDE) {
        bool is_at_edge = login->jetstream > 0 && found->regions[login->jetstream - 1].is_edge;
        strbuf_put(out, is_at_edge
                            ? "left out, because it reaches an edge"
                            : "left out, because it reaches neither the primary nor the standby");
    } else if (login->use == DISCOVERY_SYSTEM) {
        strbuf_put(out, "the system account");
    } else if (login->use == DISCOVERY_SPARE) {
        strbuf_put(out, "left out, because another login has its account");
    } else if (login->account.key[0] == '\0') {
        strbuf_put(out, "unknown account");
    } else {
        size_t streams = account != NULL ? account->streams : 0;
        strbuf_printf(out, "account %s, %zu stream%s%s", login->account.name, streams,
                      plural(streams),
                      account != NULL && account->has_lock ? ", and farshore's lock bucket" : "");
    }
    strbuf_put(out, login->is_rerouted ? " (its own servers do not answer)\n" : "\n");
}

void discovery_put_summary(const struct discovery *found, struct strbuf *out)
{
    int width = 0;
    for (size_t i = 0; i < found->region_count; i++) {
        int length = (int)strlen(found->regions[i].name);
        width = length > width ? length : width;
    }
    strbuf_put(out, "Regions:\n");
    for (const struct discovery_region *region = discovery_next_region(found, NULL); region != NULL;
         region = discovery_next_region(found, region)) {
        put_region(found, region, width, out);
    }
    discovery_put_edges(found, out);
    strbuf_put(out, "Logins:\n");
    for (size_t i = 0; i < found->login_count; i++) {
        put_login(found, &found->logins[found->order[i]], out);
    }
}

void discovery_put_region_warnings(const struct discovery *found, struct strbuf *out)
{
    size_t missing = discovery_missing_servers(found);
    bool is_any_silent = false;
    for (const struct discovery_region *region = discovery_next_region(found, NULL); region != NULL;
         region = discovery_next_region(found, region)) {
        is_any_silent = is_any_silent || region->servers == 0;
        if (region->is_guess) {
            strbuf_printf(out, "warning: the role %s of %s is a guess: %s\n",
                          name_of(&names_region_role, region->role), region->name, region->why);
        }
        if (region->urls.count == 0) {
            const char *why = found->has_no_system_account
                                  ? "none of the given URLs reaches it"
                                  : "the URLs that it advertises do not work from here";
            strbuf_printf(out,
                          "warning: %s has no URLs, and is queried through the other regions: %s\n",
                          region->name, region->servers == 0 ? "none of its servers answers" : why);
        }
    }
    if (found->is_by_domain) {
        discovery_put_domain_warnings(found, out);
    } else if (missing > 0 && !is_any_silent) {
        strbuf_printf(
            out,
            "warning: no answer from %zu of the %llu servers of the JetStream meta group. A "
            "dead cluster that no gateway setting names must be added to the regions by "
            "hand\n",
            missing, (unsigned long long)found->meta_size);
    }
    if (found->has_mixed_domains) {
        strbuf_put(out, "warning: " MIXED_DOMAINS_CAUSE ": " MIXED_DOMAINS_FIX "\n");
    }
    if (found->silent_streams > 0) {
        strbuf_printf(out,
                      "warning: %zu stream%s did not respond. A dead region cannot be discovered "
                      "without the system account: add it by hand, and check the roles\n",
                      found->silent_streams, plural(found->silent_streams));
    }
    if (found->skipped[0] != '\0') {
        strbuf_printf(out,
                      "warning: cluster %s is left out: there can be %d regions, with names of at "
                      "most 64 letters, digits, - _ and .\n",
                      found->skipped, CONFIG_MAX_REGIONS);
    }
}

static bool has_login(const struct discovery *found, const struct discovery_account *account)
{
    for (size_t i = 0; i < found->login_count; i++) {
        if (found->logins[i].use == DISCOVERY_APP &&
            found->logins[i].jetstream == account->jetstream &&
            strcmp(found->logins[i].account.key, account->id.key) == 0) {
            return true;
        }
    }
    return false;
}

void discovery_put_account_warnings(const struct discovery *found, struct strbuf *out)
{
    size_t uncovered = 0;
    for (size_t i = 0; i < found->account_count; i++) {
        const struct discovery_account *account = &found->accounts[i];
        const char *name = account->id.name[0] != '\0' ? account->id.name : account->id.key;
        const struct discovery_region *region =
            account->jetstream > 0 ? &found->regions[account->jetstream - 1] : NULL;
        const char *in = region != NULL ? " in " : "", *place = region != NULL ? region->name : "";
        if (has_login(found, account) || (region != NULL && region->is_left_out)) {
            continue;
        }
        if (account->has_lock) {
            strbuf_printf(
                out,
                "warning: account %s%s%s has farshore's lock bucket but no context, so this "
                "configuration would not share the lock. Add a --context for it\n",
                name, in, place);
        } else if (account->streams > 0 && uncovered++ < ACCOUNTS_LISTED) {
            strbuf_printf(out,
                          "warning: account %s%s%s has %zu stream%s but no context, and cannot be "
                          "failed over. Add a --context for it\n",
                          name, in, place, account->streams, plural(account->streams));
        }
    }
    discovery_put_twin_warnings(found, out);
    if (uncovered > ACCOUNTS_LISTED) {
        strbuf_printf(out, "warning: more accounts with streams and no context: %zu\n",
                      uncovered - ACCOUNTS_LISTED);
    }
    for (size_t i = 0; i < found->login_count; i++) {
        const struct discovery_login *login = &found->logins[i];
        if (login->use == DISCOVERY_APP && login->account.key[0] == '\0') {
            strbuf_printf(out,
                          "warning: the account of %s is unknown. Allow its user to publish "
                          "to " SYS_USER_INFO ", or the system user to " SYS_PING_CONNZ "\n",
                          login->label);
        }
    }
}
