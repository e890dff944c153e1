/*
 * dns_feed.c - poll all servers of the configured records, in rounds.
 *
 * How:   each record has a timer. A round queries every server that has no query pending. Rounds
 *        are DNS_CALM_NS apart, or DNS_SOON_NS after any server's values have changed.
 * Rules: a server is never queried for a record more often than every DNS_SOON_NS.
 * See:   dns_ask.c, dns_pollers.c; docs/guide/dns.md "States"; tests/unit/feeds/dns/test_dns_feed.c
 */
#include "farshore/feeds/dns_feed.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "dns_impl.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/file.h"

#define FIRST_NS (10 * NS_PER_S)      /* fast polls at first, to find cache pools */
#define SPREAD_NS NS_PER_S            /* first rounds begin within it */
#define LEAST_SOON_NS (30 * NS_PER_S) /* after a change */
#define MOST_SOON_NS (600 * NS_PER_S)
#define SYSTEM_MOST 3 /* the C library's limit */
#define LINE_BYTES 512

/* ---- rounds ---- */

static void wait_for(struct dns_record *record, int64_t wait_ns)
{
    struct ev_loop *loop = record->feed->loop;
    ev_now_update(loop);
    ev_timer_stop(loop, &record->timer);
    ev_timer_set(&record->timer, (double)(wait_ns > 0 ? wait_ns : 0) / (double)NS_PER_S, 0.);
    ev_timer_start(loop, &record->timer);
}

static void on_round(struct ev_loop *, ev_timer *timer, int)
{
    struct dns_record *record = timer->data;
    int64_t now_ns = clock_mono_ns();
    record->mono_round_ns = now_ns;
    wait_for(record, now_ns < record->mono_soon_ns ? DNS_SOON_NS : DNS_CALM_NS);
    dns_pollers_sweep(record);
    dns_owner_query(record, NULL);
    if (dns_aliases_resolve(record, now_ns)) {
        return;
    }
    for (struct dns_poller *poller = record->pollers; poller != NULL; poller = poller->next) {
        /* A timer may come a little early. */
        if (!poller->is_asked && !poller->is_gone &&
            now_ns - poller->mono_begin_ns >= DNS_SOON_NS - NS_PER_MS) {
            dns_poller_query(poller);
        }
    }
    dns_search(record, now_ns);
    dns_page_fetch(record);
}

/* Poll fast for that long, and begin the next round as soon as allowed. */
static void hurry(struct dns_record *record, int64_t for_ns)
{
    int64_t now_ns = clock_mono_ns();
    int64_t until_ns = now_ns + for_ns;
    if (now_ns >= record->mono_soon_ns) {
        wait_for(record, record->mono_round_ns + DNS_SOON_NS - now_ns);
    }
    record->mono_soon_ns = until_ns > record->mono_soon_ns ? until_ns : record->mono_soon_ns;
}

void dns_record_unsettle(struct dns_record *record, int64_t ttl_s)
{
    int64_t for_ns = ttl_s < MOST_SOON_NS / NS_PER_S ? ttl_s * NS_PER_S + FIRST_NS : MOST_SOON_NS;
    hurry(record, for_ns > LEAST_SOON_NS ? for_ns : LEAST_SOON_NS);
}

void dns_record_begin_round(struct dns_record *record)
{
    wait_for(record, 0);
}

void dns_feed_start_all(struct dns_feed *feed)
{
    for (size_t i = 0; i < feed->record_count; i++) {
        wait_for(&feed->records[i], 0);
    }
}

void dns_feed_hurry(struct dns_feed *feed)
{
    for (size_t i = 0; feed != NULL && i < feed->record_count; i++) {
        hurry(&feed->records[i], DNS_HURRY_NS);
    }
}

/* ---- the configuration ---- */

/* A copy that lives as long as the feed; NULL for NULL. Without memory is_whole becomes false. */
static const char *copy_text(struct dns_feed *feed, const char *text, bool *is_whole)
{
    char **texts =
        text != NULL ? reallocarray(feed->texts, feed->text_count + 1, sizeof(*texts)) : NULL;
    if (texts == NULL) {
        *is_whole = *is_whole && text == NULL;
        return NULL;
    }
    feed->texts = texts;
    char *copy = strdup(text);
    *is_whole = *is_whole && copy != NULL;
    feed->texts[feed->text_count++] = copy;
    return copy;
}

static bool copy_record(struct dns_record *record, const struct dns_feed_record *reported)
{
    struct dns_feed *feed = record->feed;
    struct dns_feed_target *targets =
        calloc(reported->target_count > 0 ? reported->target_count : 1, sizeof(*targets));
    bool is_whole = targets != NULL;
    record->targets = targets;
    record->reported = (struct dns_feed_record){
        .name = copy_text(feed, reported->name, &is_whole),
        .kind = copy_text(feed, reported->kind, &is_whole),
        .provider = copy_text(feed, reported->provider, &is_whole),
        .targets = targets,
        .target_count = is_whole ? reported->target_count : 0,
        .server_count = reported->server_count,
        .zone = copy_text(feed, reported->zone, &is_whole),
        .own = copy_text(feed, reported->own, &is_whole),
        .page_url = copy_text(feed, reported->page_url, &is_whole),
        .is_private = reported->is_private,
        .are_resolvers = reported->are_resolvers,
        .may_be_weighted = reported->may_be_weighted,
        .txt = {copy_text(feed, reported->txt.prefix, &is_whole),
                copy_text(feed, reported->txt.suffix, &is_whole),
                copy_text(feed, reported->txt.wildcard, &is_whole)},
    };
    for (size_t i = 0; i < record->reported.target_count; i++) {
        targets[i].region = copy_text(feed, reported->targets[i].region, &is_whole);
        targets[i].values = copy_text(feed, reported->targets[i].values, &is_whole);
        targets[i].page_text = copy_text(feed, reported->targets[i].page_text, &is_whole);
    }
    return is_whole && dns_aliases_open(record) && dns_owner_open(record);
}

static void report_record(const struct dns_record *record)
{
    const struct dns_feed_record *reported = &record->reported;
    for (size_t i = 0; i < reported->target_count; i++) {
        struct event event = {.type = EVT_DNS_RECORD,
                              .u.dns_record = {.name = reported->name,
                                               .kind = reported->kind,
                                               .region = reported->targets[i].region,
                                               .values = reported->targets[i].values,
                                               .provider = reported->provider,
                                               .is_private = reported->is_private,
                                               .has_servers = reported->server_count > 0,
                                               .may_be_weighted = reported->may_be_weighted}};
        record->feed->sink.put(record->feed->sink.context, &event);
    }
}

static enum fs_status add_server(struct dns_record *record, enum dns_role role, const char *label,
                                 const char *address, struct err *err)
{
    struct dns_server *server = dns_server_take(
        record->feed, address, role == DNS_ROLE_RESOLVER || record->reported.are_resolvers, err);
    if (server == NULL) {
        return ST_INVALID;
    }
    return dns_poller_add(record, role, label, server) != NULL
               ? ST_OK
               : err_set(err, ST_NO_MEMORY, "dns: no memory");
}

/* ---- resolvers ---- */

static bool has_cache(const struct dns_feed *feed, const char *address)
{
    for (size_t i = 0; i < feed->cache_count; i++) {
        if (strcmp(feed->caches[i]->address, address) == 0) {
            return true;
        }
    }
    return false;
}

static enum fs_status add_cache(struct dns_feed *feed, const char *label, const char *address,
                                struct err *err)
{
    if (has_cache(feed, address) || feed->cache_count == ARRAY_COUNT(feed->caches)) {
        return ST_OK;
    }
    struct dns_server *server = dns_server_take(feed, address, true, err);
    if (server == NULL) {
        return ST_INVALID;
    }
    feed->caches[feed->cache_count++] = server;
    for (size_t i = 0; i < feed->record_count; i++) {
        if (!feed->records[i].reported.is_private) {
            TRY(add_server(&feed->records[i], DNS_ROLE_RESOLVER, label, address, err));
        }
    }
    return ST_OK;
}

/* Add this machine's resolvers. Like the C library, skip an unusable one. */
static void add_system(struct dns_feed *feed, const char *path)
{
    char line[LINE_BYTES];
    char address[FIND_ADDRESS_BYTES];
    char label[FIND_ADDRESS_BYTES + 16];
    unsigned count = 0;
    AUTO(fclose_at) FILE *file = fopen(path, "re");
    while (file != NULL && count < SYSTEM_MOST && fgets(line, sizeof(line), file) != NULL) {
        if (sscanf(line, " nameserver %47s", address) == 1) {
            (void)snprintf(label, sizeof(label), "system %s", address);
            count += add_cache(feed, label, address, NULL) == ST_OK ? 1 : 0;
        }
    }
}

static enum fs_status add_caches(struct dns_feed *feed, const struct dns_feed_options *options,
                                 struct err *err)
{
    const char *path = options->resolv_conf != NULL ? options->resolv_conf : DNS_RESOLV_CONF;
    if (options->resolver_count == 0) {
        add_system(feed, path);
    }
    for (size_t i = 0; i < options->resolver_count; i++) {
        if (strcmp(options->resolvers[i], "system") == 0) {
            add_system(feed, path);
        } else {
            TRY(add_cache(feed, options->resolvers[i], options->resolvers[i], err));
        }
    }
    return ST_OK;
}

/* ---- the feed ---- */

static enum fs_status open_record(struct dns_record *record, const struct dns_feed_record *reported,
                                  struct err *err)
{
    if (!copy_record(record, reported)) {
        return err_set(err, ST_NO_MEMORY, "dns: no memory");
    }
    record->type = wire_type_of(reported->kind);
    report_record(record);
    for (size_t i = 0; i < reported->server_count; i++) {
        TRY(add_server(record, DNS_ROLE_AUTH, reported->servers[i], reported->servers[i], err));
    }
    if (reported->page_url != NULL && record->feed->client == NULL) {
        TRY(http_open(&record->feed->client, record->feed->loop, err));
    }
    return ST_OK;
}

enum fs_status dns_feed_open(struct dns_feed **out, const struct dns_feed_options *options,
                             struct err *err)
{
    struct dns_feed *feed = calloc(1, sizeof(*feed));
    struct dns_record *records =
        calloc(options->record_count > 0 ? options->record_count : 1, sizeof(*records));
    if (feed == NULL || records == NULL) {
        free(feed);
        free(records);
        return err_set(err, ST_NO_MEMORY, "dns: no memory");
    }
    feed->loop = options->loop;
    feed->sink = options->sink;
    feed->records = records;
    enum fs_status status = ST_OK;
    for (size_t i = 0; i < options->record_count && status == ST_OK; i++) {
        struct dns_record *record = &records[feed->record_count++];
        record->feed = feed;
        ev_init(&record->timer, on_round);
        record->timer.data = record;
        record->mono_soon_ns = clock_mono_ns() + FIRST_NS;
        status = open_record(record, &options->records[i], err);
    }
    if (status == ST_OK) {
        status = add_caches(feed, options, err);
    }
    if (status != ST_OK) {
        dns_feed_close(feed);
        return status;
    }
    for (size_t i = 0; i < feed->record_count; i++) {
        wait_for(&records[i], SPREAD_NS / (int64_t)feed->record_count * (int64_t)i);
    }
    *out = feed;
    return ST_OK;
}

void dns_feed_close(struct dns_feed *feed)
{
    if (feed == NULL) {
        return;
    }
    for (struct dns_server *server = feed->servers; server != NULL; server = server->next) {
        resolver_close(server->resolver); /* no callback follows */
        server->resolver = NULL;
    }
    for (size_t i = 0; i < feed->record_count; i++) {
        struct dns_record *record = &feed->records[i];
        ev_timer_stop(feed->loop, &record->timer);
        dns_find_end(&record->find);
        dns_pollers_free(record);
        dns_aliases_free(record);
        free(record->owner);
        free(record->zone);
        free(record->targets);
    }
    for (size_t i = 0; i < feed->cache_count; i++) {
        dns_server_release(feed, feed->caches[i]);
    }
    http_close(feed->client);
    for (size_t i = 0; i < feed->text_count; i++) {
        free(feed->texts[i]);
    }
    free(feed->texts);
    free(feed->records);
    free(feed);
}
