/*
 * live_run_dns.c - a flip as users see it: what the zone's servers answer, and who is there by that name.
 *
 * Why:   a provider that has the new values says nothing of its secondaries, nor of who answers at them.
 * How:   the live model knows what each server of the zone told last. Once all that answer have the new values, the
 *        region's own probe of the name, which is pinned to its address, is made once more without its pin.
 * Rules: a server that does not answer holds nothing up: it may have died with the old region. What comes by the
 *        name is said and decides nothing, for an old answer in this machine's resolver may still lead elsewhere.
 * See:   live_run.h; core/guard_dns.c asks the same at the pinned address before
 */
#include "live_run_dns.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/strbuf.h"
#include "farshore/base/text.h"
#include "farshore/net/http_call.h"
#include "farshore/net/url.h"
#include "live_run_impl.h"

#define ADDRESS_BYTES 512
#define ANSWER_BYTES ((size_t)65536)
#define RECORDS_MOST 128 /* as many as the model watches */

static const struct config_probe *find_probe(const struct config *config, const char *region,
                                             const char *name)
{
    const struct config_region *regions = config->regions.rows;
    for (size_t i = 0; i < config->regions.count; i++) {
        const struct config_probe *probes = regions[i].probes.rows;
        for (size_t k = 0; strcmp(regions[i].name, region) == 0 && k < regions[i].probes.count;
             k++) {
            if (probes[k].pin != NULL && lead_is_host(probes[k].ways.url, name)) {
                return &probes[k];
            }
        }
    }
    return NULL;
}

static void ask(const struct config_probe *probe, char *text, size_t text_bytes)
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

/* ---- the zone's servers ---- */

struct serving {
    const struct record_change *changes;
    size_t count;
    struct dns_servers_view servers;
    const char *unchecked; /* why DNS cannot show one of the changes; NULL */
};

/* As the model has it: joined by blanks. */
static const char *join(const struct record_set *set, struct strbuf *out)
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
        if (found != NULL) { /* the other provider's servers change with a step of their own */
            return "a name with several providers";
        }
        found = record;
    }
    if (found == NULL) {
        return NULL;
    }
    /* The kind of a record that could not be read for a resumed run is unknown. */
    wanted->is_weighted = found->why != NULL || plan_record_is_weighted(found);
    /* The resolvers of a private zone are caches: they keep the old values for the whole TTL. */
    return found->is_private || is_private_provider(config, found->provider) ? "a private zone"
           : found->is_proxied                                               ? "a proxied record"
           : found->is_flattened                                             ? "a flattened CNAME"
           : text_equal(found->how, "pool")                                  ? "a load balancer"
                                                                             : NULL;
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

static void look(struct live_run *live, void *context)
{
    struct serving *serving = context;
    struct dns_wanted wanted[RECORDS_MOST];
    struct strbuf values[RECORDS_MOST];
    size_t kept = 0;
    for (size_t i = 0; i < serving->count && kept < RECORDS_MOST; i++) {
        const struct record_set *after = &serving->changes[i].after;
        wanted[kept] = (struct dns_wanted){.name = after->name, .type = after->type};
        const char *unchecked =
            live_run_dns_wanted(live->order.config, &live->reported, &wanted[kept]);
        if (unchecked != NULL) {
            serving->unchecked = unchecked;
        } else {
            wanted[kept].values = join(after, &values[kept]);
            kept++;
        }
    }
    view_dns_servers(session_model(live->order.session), wanted, kept, &serving->servers);
    while (kept > 0) {
        strbuf_destroy(&values[--kept]);
    }
}

enum fs_status live_run_served(void *context, const struct record_change *changes, size_t count,
                               char *text, size_t text_bytes)
{
    struct live_run *live = context;
    const char *region = plan_dns_points_to(live->plan);
    struct serving serving = {.changes = changes, .count = count};
    live_run_on_loop(live, look, &serving);
    live_run_dns_text(&serving.servers, serving.unchecked, text, text_bytes);
    if (serving.servers.agree < serving.servers.reported) {
        return ST_AGAIN;
    }
    for (size_t i = 0; i < count; i++) {
        const struct config_probe *probe =
            find_probe(live->order.config, region, changes[i].after.name);
        if (probe != NULL) {
            ask(probe, text, text_bytes);
            break;
        }
    }
    return serving.servers.reported > 0 ? ST_OK : ST_UNSUPPORTED;
}
