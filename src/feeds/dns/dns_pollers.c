/*
 * dns_pollers.c - a record's pollers, their shared servers, and the results of a search.
 *
 * Rules: a poller is dropped only after its query has ended. A failed search leaves the known
 *        servers in place.
 * See:   dns_find.c
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "dns_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"

#define WAIT_NS (500 * NS_PER_MS)
#define WAIT_RECURSIVE_NS NS_PER_S /* it may have to recurse */
#define LABEL_BYTES (WIRE_NAME_BYTES + FIND_ADDRESS_BYTES)

/* ---- servers ---- */

struct dns_server *dns_server_take(struct dns_feed *feed, const char *address, bool is_recursive,
                                   struct err *err)
{
    for (struct dns_server *server = feed->servers; server != NULL; server = server->next) {
        if (server->is_recursive == is_recursive && strcmp(server->address, address) == 0) {
            server->users++;
            return server;
        }
    }
    size_t bytes = strlen(address) + 1;
    struct dns_server *server = calloc(1, sizeof(*server) + bytes);
    if (server == NULL) {
        (void)err_set(err, ST_NO_MEMORY, "dns: no memory");
        return NULL;
    }
    struct resolver_options options = {.loop = feed->loop,
                                       .address = address,
                                       .is_recursive = is_recursive,
                                       .wait_ns = is_recursive ? WAIT_RECURSIVE_NS : WAIT_NS};
    if (resolver_open(&server->resolver, &options, err) != ST_OK) {
        free(server);
        return NULL;
    }
    memcpy(server->address, address, bytes);
    server->is_recursive = is_recursive;
    server->users = 1;
    server->next = feed->servers;
    feed->servers = server;
    return server;
}

void dns_server_release(struct dns_feed *feed, struct dns_server *server)
{
    if (server == NULL || --server->users > 0) {
        return;
    }
    struct dns_server **link = &feed->servers;
    while (*link != server) {
        link = &(*link)->next;
    }
    *link = server->next;
    resolver_close(server->resolver);
    free(server);
}

/* ---- pollers ---- */

static void report_poller(const struct dns_poller *poller, bool is_asked)
{
    const struct dns_record *record = poller->record;
    struct event event = {.type = EVT_DNS_SERVER,
                          .u.dns_server = {.name = record->reported.name,
                                           .kind = record->reported.kind,
                                           .role = poller->role,
                                           .server = poller->label,
                                           .is_asked = is_asked}};
    record->feed->sink.put(record->feed->sink.context, &event);
}

struct dns_poller *dns_poller_add(struct dns_record *record, enum dns_role role, const char *label,
                                  struct dns_server *server)
{
    size_t bytes = strlen(label) + 1;
    struct dns_poller *poller = calloc(1, sizeof(*poller) + bytes);
    if (poller == NULL) {
        dns_server_release(record->feed, server);
        return NULL;
    }
    memcpy(poller->label, label, bytes);
    poller->record = record;
    poller->role = role;
    poller->server = server;
    poller->is_kept = true;
    poller->mono_begin_ns = INT64_MIN / 2;
    struct dns_poller **link = &record->pollers;
    while (*link != NULL) {
        link = &(*link)->next;
    }
    *link = poller;
    report_poller(poller, true);
    return poller;
}

static void drop(struct dns_record *record, struct dns_poller **link)
{
    AUTO_FREE struct dns_poller *poller = *link;
    *link = poller->next;
    dns_server_release(record->feed, poller->server);
    free(poller->values);
}

void dns_pollers_sweep(struct dns_record *record)
{
    struct dns_poller **link = &record->pollers;
    while (*link != NULL) {
        if ((*link)->is_gone && !(*link)->is_asked) {
            drop(record, link);
        } else {
            link = &(*link)->next;
        }
    }
}

void dns_pollers_free(struct dns_record *record)
{
    while (record->pollers != NULL) {
        drop(record, &record->pollers);
    }
}

/* ---- searches ---- */

static void take_found(struct dns_record *record, const struct found_server *found)
{
    char label[LABEL_BYTES];
    int length = (int)strlen(found->name);
    bool has_address = found->address[0] != '\0';
    (void)snprintf(label, sizeof(label), "%.*s%s%s", length > 1 ? length - 1 : length, found->name,
                   has_address ? " " : "", found->address);
    for (struct dns_poller *poller = record->pollers; poller != NULL; poller = poller->next) {
        if (poller->role == DNS_ROLE_AUTH && !poller->is_gone &&
            strcmp(poller->label, label) == 0) {
            poller->is_kept = true;
            return;
        }
    }
    struct dns_server *server =
        has_address ? dns_server_take(record->feed, found->address, false, NULL) : NULL;
    if (server != NULL || !has_address) {
        (void)dns_poller_add(record, DNS_ROLE_AUTH, label, server);
    }
}

static void report_failed_search(struct dns_record *record, const char *zone)
{
    char text[WIRE_NAME_BYTES + 64];
    (void)snprintf(text, sizeof(text), "no resolver returned the name servers of %s%s",
                   zone[0] != '\0' ? "the zone " : "",
                   zone[0] != '\0' ? zone : record->reported.name);
    struct event event = {.type = EVT_NOTE,
                          .u.note = {.severity = SEV_WARN, .source = "dns", .text = text}};
    if (!record->is_missed) {
        record->feed->sink.put(record->feed->sink.context, &event);
    }
    record->is_missed = true;
}

/* Fall back to the provider's own server while no authoritative server is known. */
static void add_provider_server(struct dns_record *record)
{
    for (const struct dns_poller *poller = record->pollers; poller != NULL; poller = poller->next) {
        if (poller->role == DNS_ROLE_AUTH && !poller->is_gone) {
            return;
        }
    }
    const char *own = record->reported.own;
    struct dns_server *server =
        own != NULL ? dns_server_take(record->feed, own, false, NULL) : NULL;
    if (server != NULL) {
        (void)dns_poller_add(record, DNS_ROLE_AUTH, own, server);
    }
}

static void on_found(void *context, const struct dns_find *find)
{
    struct dns_record *record = context;
    struct dns_feed *feed = record->feed;
    int64_t now_ns = clock_mono_ns();
    if (find->server_count == 0) {
        record->mono_search_ns = now_ns + DNS_SEARCH_AGAIN_NS;
        feed->next_cache++; /* try the next resolver */
        report_failed_search(record, find->zone);
        add_provider_server(record);
        return;
    }
    record->is_missed = false;
    record->mono_search_ns = now_ns + DNS_SEARCH_NS;
    if (!text_equal(record->zone, find->zone)) {
        free(record->zone);
        record->zone = strdup(find->zone);
    }
    for (struct dns_poller *poller = record->pollers; poller != NULL; poller = poller->next) {
        poller->is_kept = poller->role != DNS_ROLE_AUTH;
    }
    for (size_t i = 0; i < find->server_count; i++) {
        take_found(record, &find->servers[i]);
    }
    for (struct dns_poller *poller = record->pollers; poller != NULL; poller = poller->next) {
        if (!poller->is_kept && !poller->is_gone) {
            poller->is_gone = true;
            report_poller(poller, false);
        } else if (!poller->is_asked && poller->values == NULL && poller->role == DNS_ROLE_AUTH) {
            dns_poller_query(poller); /* query new servers at once */
        }
    }
}

void dns_search(struct dns_record *record, int64_t now_ns)
{
    struct dns_feed *feed = record->feed;
    if (record->reported.server_count > 0 || record->reported.is_private ||
        feed->cache_count == 0 || record->find.pending > 0 || now_ns < record->mono_search_ns) {
        return;
    }
    const struct dns_server *cache = feed->caches[feed->next_cache % feed->cache_count];
    dns_find_begin(&record->find, cache->resolver, record->reported.name, on_found, record);
}
