/*
 * session_dns.c - convert the configured DNS records into the DNS feed's records.
 *
 * Rules: values are normalised as the feed normalises answers: addresses in their shortest form,
 *        names in lower case with a trailing dot, sorted, without duplicates.
 * See:   docs/guide/dns.md "States"; tests/unit/session/test_session_dns.c
 */
#include "session_dns.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/alloc.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/core/util/alias.h"
#include "farshore/core/views/view_run.h"
#include "farshore/providers/provider.h"
#include "farshore/session/feed.h"

#define VALUE_BYTES 1025
#define SCHEME "dns://"

/* Storage for the feed's options. */
struct draft {
    struct strbuf *texts; /* separate buffers, so that pointers stay valid */
    size_t text_count, text_capacity;
    struct dns_feed_record *records;
    struct dns_feed_target *targets;
};

static bool draft_begin(struct draft *draft, const struct config *config)
{
    const struct config_record *records = config->dns.records.rows;
    size_t targets = 0;
    for (size_t i = 0; i < config->dns.records.count; i++) {
        targets += records[i].targets.count;
    }
    draft->text_capacity = targets + 3 * config->dns.records.count; /* name, zone, own server */
    draft->texts = calloc(draft->text_capacity + 1, sizeof(*draft->texts));
    draft->records = calloc(config->dns.records.count + 1, sizeof(*draft->records));
    draft->targets = calloc(targets + 1, sizeof(*draft->targets));
    return draft->texts != NULL && draft->records != NULL && draft->targets != NULL;
}

static void draft_end(struct draft *draft)
{
    for (size_t i = 0; i < draft->text_count; i++) {
        strbuf_destroy(&draft->texts[i]);
    }
    free(draft->texts);
    free(draft->records);
    free(draft->targets);
}

static struct strbuf *new_text(struct draft *draft)
{
    struct strbuf *text = &draft->texts[draft->text_count++];
    strbuf_init(text, alloc_heap());
    return text;
}

/* ---- normalisation ---- */

void session_dns_put_name(struct strbuf *out, const char *name)
{
    size_t length = strlen(name);
    for (size_t i = 0; i < length; i++) {
        strbuf_put_char(out, (char)tolower((unsigned char)name[i]));
    }
    strbuf_put(out, length > 0 && name[length - 1] == '.' ? "" : ".");
}

static void write_value(char out[VALUE_BYTES], const char *value, bool is_name)
{
    unsigned char bytes[sizeof(struct in6_addr)];
    int family = strchr(value, ':') != NULL ? AF_INET6 : AF_INET;
    TEXT_BUF(text);
    bool is_alias = alias_put(&text, value, strlen(value));
    bool is_text = is_alias || is_name;
    if (is_name && !is_alias) {
        session_dns_put_name(&text, value);
    }
    bool is_address = !is_text && inet_pton(family, value, bytes) == 1 &&
                      inet_ntop(family, bytes, out, VALUE_BYTES) != NULL;
    if (!is_address) {
        text_copy(out, VALUE_BYTES, is_text ? text.text : value);
    }
}

static int compare(const void *a, const void *b)
{
    return strcmp(a, b);
}

static const char *put_set(struct draft *draft, const struct config_list *list, bool is_name)
{
    const char *const *values = list->rows;
    AUTO_FREE char (*sorted)[VALUE_BYTES] = calloc(list->count + 1, sizeof(*sorted));
    struct strbuf *out = new_text(draft);
    for (size_t i = 0; sorted != NULL && i < list->count; i++) {
        write_value(sorted[i], values[i], is_name);
    }
    if (sorted != NULL) {
        qsort(sorted, list->count, sizeof(*sorted), compare);
    }
    for (size_t i = 0; sorted != NULL && i < list->count; i++) {
        if (i == 0 || strcmp(sorted[i], sorted[i - 1]) != 0) {
            strbuf_put(out, i > 0 ? " " : "");
            strbuf_put(out, sorted[i]);
        }
    }
    out->has_failed = out->has_failed || sorted == NULL;
    return out->text;
}

/* ---- records ---- */

/* True if the URL's host is `name`, which has a trailing dot. */
static bool is_page_of(const char *url, const char *name)
{
    const char *host = url != NULL ? strstr(url, "://") : NULL;
    size_t length = strlen(name) - 1; /* without the trailing dot */
    return host != NULL && strncasecmp(host + 3, name, length) == 0 &&
           strchr(":/?#", host[3 + length]) != NULL;
}

/* If a region's probe of this name has expect_text, use it to recognise the region's page. */
static void put_page(const struct config *config, struct dns_feed_record *record,
                     struct dns_feed_target *target)
{
    const struct config_region *regions = config->regions.rows;
    for (size_t i = 0; i < config->regions.count; i++) {
        const struct config_probe *probes = regions[i].probes.rows;
        for (size_t k = 0; k < regions[i].probes.count; k++) {
            const char *url = probes[k].ways.url;
            bool is_same = record->page_url == NULL || text_equal(record->page_url, url);
            if (strcmp(regions[i].name, target->region) == 0 && probes[k].expect_text != NULL &&
                is_page_of(url, record->name) && is_same) {
                record->page_url = url;
                target->page_text = probes[k].expect_text;
            }
        }
    }
}

static const struct config_provider *provider_of(const struct config *config, const char *name)
{
    const struct config_provider *providers = config->dns.providers.rows;
    for (size_t i = 0; i < config->dns.providers.count; i++) {
        if (text_equal(providers[i].name, name)) {
            return &providers[i];
        }
    }
    return NULL;
}

/* A `zone` with a dot is a zone name; one without is a provider's zone id. */
static void put_provider(struct draft *draft, const struct config_provider *provider,
                         struct dns_feed_record *out)
{
    out->servers = provider->servers.rows;
    out->server_count = provider->servers.count;
    const struct provider_traits *traits = provider_traits_at(provider->type);
    out->are_resolvers = provider->is_private || traits->has_resolvers;
    out->may_be_weighted = traits->may_be_weighted;
    out->txt =
        (struct dns_txt_naming){provider->txt_prefix, provider->txt_suffix, provider->txt_wildcard};
    if (provider->zone != NULL && strchr(provider->zone, '.') != NULL) {
        struct strbuf *zone = new_text(draft);
        session_dns_put_name(zone, provider->zone);
        out->zone = zone->text;
    }
    if (provider->url != NULL && strncmp(provider->url, SCHEME, strlen(SCHEME)) == 0) {
        struct strbuf *own = new_text(draft);
        strbuf_put(own, provider->url + strlen(SCHEME));
        out->own = own->text;
    }
}

/* The model has one row for a name and type: if a public zone has the record too, that is watched. */
static bool is_private(const struct config *config, const struct config_record *record)
{
    const struct config_record *records = config->dns.records.rows;
    for (size_t i = 0; i < config->dns.records.count; i++) {
        const struct config_provider *provider = provider_of(config, records[i].provider);
        if (records[i].type == record->type && strcasecmp(records[i].name, record->name) == 0 &&
            (provider == NULL || !provider->is_private)) {
            return false;
        }
    }
    return true;
}

static void put_records(const struct config *config, struct draft *draft)
{
    const struct config_record *records = config->dns.records.rows;
    struct dns_feed_target *target = draft->targets;
    for (size_t i = 0; i < config->dns.records.count; i++) {
        const struct config_record *from = &records[i];
        const struct config_target *targets = from->targets.rows;
        const struct config_provider *provider = provider_of(config, from->provider);
        const char *kind = config_record_types.words[from->type];
        struct dns_feed_record *out = &draft->records[i];
        struct strbuf *name = new_text(draft);
        session_dns_put_name(name, from->name);
        *out = (struct dns_feed_record){.name = name->text,
                                        .kind = kind,
                                        .provider = from->provider,
                                        .targets = target,
                                        .target_count = from->targets.count,
                                        .is_private = is_private(config, from)};
        if (provider != NULL) {
            put_provider(draft, provider, out);
        }
        for (size_t k = 0; k < from->targets.count; k++, target++) {
            target->region = targets[k].region;
            target->values = put_set(draft, &targets[k].values, strcmp(kind, "CNAME") == 0);
            put_page(config, out, target);
        }
    }
}

static bool is_whole(const struct draft *draft)
{
    for (size_t i = 0; i < draft->text_count; i++) {
        if (draft->texts[i].has_failed) {
            return false;
        }
    }
    return true;
}

enum fs_status session_dns_open(struct dns_feed **out, struct ev_loop *loop,
                                const struct config *config, struct event_sink sink,
                                struct err *err)
{
    struct draft draft = {0};
    *out = NULL;
    if (config->dns.records.count == 0) {
        return ST_OK;
    }
    bool is_good = draft_begin(&draft, config);
    if (is_good) {
        put_records(config, &draft);
        is_good = is_whole(&draft);
    }
    struct dns_feed_options options = {.loop = loop,
                                       .sink = sink,
                                       .records = draft.records,
                                       .record_count = config->dns.records.count,
                                       .resolvers = config->dns.resolvers.rows,
                                       .resolver_count = config->dns.resolvers.count};
    enum fs_status status =
        is_good ? dns_feed_open(out, &options, err) : err_set(err, ST_NO_MEMORY, "no memory");
    draft_end(&draft);
    return status;
}

static enum fs_status open_dns(const struct feed_env *env, void **out, struct err *err)
{
    struct dns_feed *feed = NULL;
    enum fs_status status = session_dns_open(&feed, env->loop, env->config, env->sink, err);
    if (feed != NULL && env->options->is_brief) {
        dns_feed_start_all(feed);
    }
    *out = feed;
    return status;
}

/* A run may change records at any moment: poll often while there is one. */
static void tick_dns(void *feed, const struct feed_env *env)
{
    struct acting_view acting;
    view_acting(env->model, &acting);
    if (acting.is_acting) {
        dns_feed_hurry(feed);
    }
}

static void stop_dns(void *feed)
{
    dns_feed_close(feed);
}

const struct session_feed feed_dns = {
    .open = open_dns,
    .tick = tick_dns,
    .stop = stop_dns,
};
