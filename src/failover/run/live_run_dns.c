/*
 * live_run_dns.c - confirm a DNS flip as clients see it.
 *
 * Why:   a provider's API may show the new values before the zone's name servers return them.
 * How:   the model has each authoritative server's last answer. When all responding servers return
 *        the new values, the region's HTTP probe is sent once by name instead of to its pinned
 *        address.
 * Rules: a name server that does not respond is ignored, as it may have died with the old region.
 *        The probe's result is only reported, because the local resolver may cache the old address.
 * See:   live_run.h; core/guards/dns/guard_dns.c checks the pinned address before the flip
 */
#include "live_run_dns.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/strbuf.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view_dns.h"
#include "farshore/net/http_call.h"
#include "farshore/net/url.h"
#include "live_run_impl.h"

#define ADDRESS_BYTES 512
#define ANSWER_BYTES ((size_t)65536)
#define RECORDS_MOST 128 /* the number of records that the model can watch */

static const struct config_probe *find_probe(const struct config *config, const char *region,
                                             const char *name)
{
    const struct config_region *regions = config->regions.rows;
    for (size_t i = 0; i < config->regions.count; i++) {
        const struct config_probe *probes = regions[i].probes.rows;
        for (size_t k = 0; strcmp(regions[i].name, region) == 0 && k < regions[i].probes.count;
             k++) {
            if (probes[k].pin != NULL && dns_is_host(probes[k].ways.url, name)) {
                return &probes[k];
            }
        }
    }
    return NULL;
}

static void probe_by_name(const struct config_probe *probe, char *text, size_t text_bytes)
{
    struct http_call_answer answer = {0};
    const struct http_call_request request = {.method = "GET",
                                              .url = probe->ways.url,
                                              .timeout_ns = probe->timing.timeout_ns,
                                              .most_bytes = ANSWER_BYTES};
    char url[ADDRESS_BYTES];
    size_t length = strlen(text);
    url_public(url, sizeof(url), probe->ways.url);
    if (http_call(&request, &answer, NULL) != ST_OK) {
        return;
    }
    if (answer.status > 0) {
        (void)snprintf(text + length, text_bytes - length, "; %.100s returns HTTP %d", url,
                       answer.status);
    } else {
        (void)snprintf(text + length, text_bytes - length, "; %.100s does not respond: %s", url,
                       answer.reason);
    }
    http_call_end(&answer);
}

struct dns_check {
    const struct record_change *changes;
    size_t count;
    struct dns_servers_view servers;
    const char *unchecked; /* why DNS answers cannot confirm a change; NULL if they can */
};

/* Join the values with spaces, which is the form that the model stores. */
static const char *join_values(const struct record_set *set, struct strbuf *out)
{
    strbuf_init(out, alloc_heap());
    for (size_t i = 0; i < set->value_count; i++) {
        strbuf_put(out, i > 0 ? " " : "");
        strbuf_put(out, set->values[i]);
    }
    return out->text;
}

static bool is_private_provider(const struct config *config, const char *name)
{
    const struct config_provider *providers = config->dns.providers.rows;
    for (size_t i = 0; i < config->dns.providers.count; i++) {
        if (strcmp(providers[i].name, name) == 0) {
            return providers[i].is_private;
        }
    }
    return false;
}

const char *live_run_dns_wanted(const struct config *config, const struct dns_readings *reported,
                                struct dns_wanted *wanted)
{
    const struct plan_record *found = NULL;
    for (size_t i = 0; i < reported->count; i++) {
        const struct plan_record *record = &reported->rows[i];
        if (strcmp(record->name, wanted->name) != 0 || strcmp(record->type, wanted->type) != 0) {
            continue;
        }
        if (found != NULL) { /* a separate step changes each provider's servers */
            return "a name with several providers";
        }
        found = record;
    }
    if (found == NULL) {
        return NULL;
    }
    /* A resumed run may have failed to read the record; assume then that it is weighted. */
    wanted->is_weighted = found->why != NULL || plan_record_is_weighted(found);
    /* The resolvers of a private zone are caches: they keep the old values for the whole TTL. */
    if (found->is_private || is_private_provider(config, found->provider)) {
        return "a private zone";
    }
    if (found->is_proxied) {
        return "a proxied record";
    }
    if (found->is_flattened) {
        return "a flattened CNAME";
    }
    return text_equal(found->how, "pool") ? "a load balancer" : NULL;
}

void live_run_dns_text(const struct dns_servers_view *servers, const char *unchecked, char *text,
                       size_t text_bytes)
{
    if (servers->reported > 0) {
        (void)snprintf(text, text_bytes, "%u of %u authoritative servers return the new values",
                       servers->agree, servers->reported);
    } else {
        (void)snprintf(text, text_bytes, "the DNS provider has the new values");
    }
    size_t length = strlen(text);
    unchecked = unchecked == NULL && servers->has_flattened ? "a flattened CNAME" : unchecked;
    if (unchecked != NULL) {
        (void)snprintf(text + length, text_bytes - length, "; DNS answers were not checked for %s",
                       unchecked);
    } else if (servers->reported == 0) {
        (void)snprintf(text + length, text_bytes - length, "; no DNS answer confirms them");
    }
}

static void check_name_servers(struct live_run *live, void *context)
{
    struct dns_check *dns_check = context;
    struct dns_wanted wanted[RECORDS_MOST];
    struct strbuf values[RECORDS_MOST];
    size_t kept = 0;
    for (size_t i = 0; i < dns_check->count && kept < RECORDS_MOST; i++) {
        const struct record_set *after = &dns_check->changes[i].after;
        wanted[kept] = (struct dns_wanted){.name = after->name, .type = after->type};
        const char *unchecked =
            live_run_dns_wanted(live->order.config, &live->reported, &wanted[kept]);
        if (unchecked != NULL) {
            dns_check->unchecked = unchecked;
        } else {
            wanted[kept].values = join_values(after, &values[kept]);
            kept++;
        }
    }
    view_dns_servers(session_model(live->order.session), wanted, kept, &dns_check->servers);
    while (kept > 0) {
        strbuf_destroy(&values[--kept]);
    }
}

enum fs_status live_run_served(void *context, const struct record_change *changes, size_t count,
                               char *text, size_t text_bytes)
{
    struct live_run *live = context;
    const char *region = plan_dns_points_to(live->plan);
    struct dns_check dns_check = {.changes = changes, .count = count};
    live_run_on_loop(live, check_name_servers, &dns_check);
    live_run_dns_text(&dns_check.servers, dns_check.unchecked, text, text_bytes);
    if (dns_check.servers.agree < dns_check.servers.reported) {
        return ST_AGAIN;
    }
    for (size_t i = 0; i < count; i++) {
        const struct config_probe *probe =
            find_probe(live->order.config, region, changes[i].after.name);
        if (probe != NULL) {
            probe_by_name(probe, text, text_bytes);
            break;
        }
    }
    return dns_check.servers.reported > 0 ? ST_OK : ST_UNSUPPORTED;
}
